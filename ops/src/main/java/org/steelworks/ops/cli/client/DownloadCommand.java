package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.cli.model.ExportCommand;
import org.steelworks.ops.remote.hub.Hub;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel download}. */
@Command(
        name = "download",
        description = "Download a job's latest model as a Hugging Face folder, or the job's results.",
        mixinStandardHelpOptions = true)
public final class DownloadCommand implements Callable<Integer> {
    private static final int MAX_RESTARTS = 5;

    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Parameters(index = "0", paramLabel = "ID", description = "Job ID, as steel jobs shows it.")
    private String id;

    @Option(names = "--out", required = true, paramLabel = "DIR", description = "Folder to create.")
    private Path out;

    @Option(names = "--wait", description = "Wait until the job ends. Nothing is downloaded unless the job succeeds.")
    private boolean wait;

    @Option(
            names = "--dtype",
            paramLabel = "TYPE",
            description = "Data type of the weights: float32 or bfloat16 (default: ${DEFAULT-VALUE}).")
    private String dtype = "float32";

    @Option(
            names = "--name",
            paramLabel = "TEXT",
            description = "Model name in the model card (default: the name of DIR).")
    private String name;

    @Option(
            names = "--step",
            paramLabel = "S",
            description = "Step of the checkpoint to download (default: the newest).")
    private Long step;

    @Override
    public Integer call() throws IOException, InterruptedException {
        ExportCommand.dtype(dtype);
        Path target = out.toAbsolutePath().normalize();
        DownloadFolder.requireAbsent(target);
        ApiClient client = cluster.client();
        JsonNode job = wait ? awaitSuccess(client) : client.job(id);
        for (int restarts = 0; ; restarts++) {
            try {
                download(client, target);
                break;
            } catch (ArchiveStream.VersionChangedException e) {
                if (restarts == MAX_RESTARTS) {
                    throw new CommandFailure(
                            CommandFailure.FAILED, e.getMessage() + ": try again after the job has ended", e);
                }
                err().println("Starting again: " + e.getMessage() + ".");
            }
        }
        if (!state(job).equals("succeeded")) {
            err().println("The job has not finished; its state was " + state(job) + " when the download started.");
        }
        spec.commandLine().getOut().println(target);
        return 0;
    }

    private void download(ApiClient client, Path target) throws IOException {
        String title = name == null ? target.getFileName().toString() : name;
        String query = "dtype=" + dtype + (step == null ? "" : "&step=" + step) + "&name="
                + URLEncoder.encode(title, StandardCharsets.UTF_8);
        try (ArchiveStream archive = new ArchiveStream(extraQuery -> client.download(id, query + extraQuery), err());
                DownloadFolder folder = new DownloadFolder(target, archive.size())) {
            archive.notes().forEach(err()::println);
            String total = Hub.formatSize(archive.size());
            int files;
            try (ProgressLine line = Invocation.of(spec).progress("downloading")) {
                files = folder.unpack(
                        archive,
                        () -> line.show(
                                archive.received(),
                                archive.size(),
                                Hub.formatSize(archive.received()) + " of " + total));
            }
            err().println("Downloaded and verified " + files + (files == 1 ? " file, " : " files, ") + total + ".");
        }
    }

    private JsonNode awaitSuccess(ApiClient client) throws InterruptedException {
        JsonNode job = client.job(id);
        OutageRetry outage = new OutageRetry(err(), "then the wait continues");
        if (!LogFollower.hasEnded(job)) {
            err().println("Waiting for job " + id + " to end.");
        }
        try (ProgressLine line = Invocation.of(spec).progress("waiting")) {
            while (!LogFollower.hasEnded(job)) {
                line.show(
                        job.path("step").asLong(), Math.max(1, job.path("steps").asLong()), state(job));
                TimeUnit.SECONDS.sleep(1);
                try {
                    job = client.job(id);
                    outage.onSuccess();
                } catch (CommandFailure e) {
                    outage.onFailure(e);
                }
            }
        }
        if (!state(job).equals("succeeded")) {
            String reason = job.path("reason").asText();
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "job " + id + " " + state(job) + (reason.isEmpty() ? "" : ": " + reason)
                            + ". Without --wait, steel download fetches what the job has produced so far");
        }
        return job;
    }

    private static String state(JsonNode job) {
        return job.path("state").asText();
    }

    private PrintWriter err() {
        return spec.commandLine().getErr();
    }
}
