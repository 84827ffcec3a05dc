package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.S3Object;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.remote.s3.S3Storage;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel bench s3}: times the upload and download of one file. */
@Command(
        name = "s3",
        description = "Upload a file to S3, download it again, and compare. Both copies are then deleted.",
        mixinStandardHelpOptions = true)
final class BenchS3Command implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "FILE", description = "File to transfer. The download is written beside it.")
    private Path file;

    @Parameters(index = "1", paramLabel = "URL", description = "Folder for the upload, as s3://BUCKET/KEY.")
    private String folder;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    private final ObjectNode report = JsonNodeFactory.instance.objectNode();

    @Override
    public Integer call() throws IOException {
        report.put("bytes", Files.size(file));
        S3Url url = S3Url.parse(folder).resolve("steel-bench-" + UUID.randomUUID());
        Path downloadDir = file.resolveSibling(url.name());
        Stopwatch upload = new Stopwatch();
        try (S3Storage storage = S3Storage.open(S3Settings.ofEnvironment())) {
            String etag = storage.upload(file, url);
            upload.stop("upload");
            try {
                Stopwatch download = new Stopwatch();
                storage.download(new S3Object(url, Files.size(file), etag, Instant.now()), downloadDir.resolve("copy"));
                download.stop("download");
                if (Files.mismatch(file, downloadDir.resolve("copy")) >= 0) {
                    throw new IOException(
                            url + " differs from " + file + ": check the server, and that nothing writes to the file");
                }
            } finally {
                Disk.delete(downloadDir);
                storage.delete(List.of(url));
            }
        }
        if (json) {
            spec.commandLine().getOut().println(report.toPrettyString());
        } else {
            BenchReport.print(report, spec.commandLine().getOut());
        }
        return 0;
    }

    private final class Stopwatch {
        private final long beganNs = System.nanoTime();
        private final Duration cpuBefore = processCpuTime();

        void stop(String name) throws IOException {
            double seconds = (System.nanoTime() - beganNs) / 1e9;
            report.put(name + "_seconds", seconds)
                    .put(
                            name + "_cpu_seconds",
                            processCpuTime().minus(cpuBefore).toMillis() / 1e3)
                    .put(name + "_mb_per_second", Files.size(file) / 1e6 / seconds);
        }
    }

    private static Duration processCpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }
}
