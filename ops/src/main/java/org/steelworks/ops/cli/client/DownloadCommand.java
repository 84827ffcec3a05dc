package org.steelworks.ops.cli.client;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.cli.model.FormOptions;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.run.export.GgufFiles;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel download}. */
@Command(
        name = "download",
        description = "Download a job's model (Hugging Face folder, adapter or GGUF) or its results.",
        mixinStandardHelpOptions = true)
public final class DownloadCommand implements Callable<Integer> {
    private static final int MAX_RESTARTS = 5;

    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Parameters(index = "0", paramLabel = "ID", description = "Job ID, as steel jobs shows it.")
    private String id;

    @Option(
            names = "--out",
            required = true,
            paramLabel = "DIR",
            description = "Folder to create, or the file with --format gguf.")
    private Path out;

    @Option(names = "--wait", description = "Wait until the job ends. Nothing is downloaded unless the job succeeds.")
    private boolean wait;

    @Mixin
    private FormOptions form;

    @Option(
            names = "--step",
            paramLabel = "S",
            description = "Step of the checkpoint to download, or best for the one with the best validation"
                    + " (default: the newest).")
    private String step;

    @Override
    public Integer call() throws IOException, InterruptedException {
        form.check();
        if (step != null && !step.matches("best|\\+?[0-9]{1,18}")) {
            throw new CommandFailure(CommandFailure.USAGE, "--step " + step + ": give the number of a step, or best");
        }
        Path target = out.toAbsolutePath().normalize();
        if (form.isGguf()) {
            GgufFiles.requireAbsent(target);
            GgufFiles.requireQuotable(target.getFileName().toString());
        } else {
            DownloadFolder.requireAbsent(target);
        }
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

    private String query(Path target) {
        return "dtype=" + encode(form.typeName())
                + (step == null ? "" : "&step=" + encode(step))
                + (form.isAdapter() ? "&adapter=true" : "")
                + (form.allowsDoubtful() ? "&allow_doubtful=true" : "")
                + (form.isGguf()
                        ? "&format=gguf&file=" + encode(target.getFileName().toString())
                        : "")
                + "&name=" + encode(form.title(target));
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8);
    }

    private void download(ApiClient client, Path target) throws IOException {
        String query = query(target);
        try (ArchiveStream archive = new ArchiveStream(extraQuery -> client.download(id, query + extraQuery), err())) {
            if ((form.isAdapter() || form.isGguf()) && !archive.followsForm()) {
                throw new CommandFailure(
                        CommandFailure.FAILED,
                        "the cluster has an earlier release, which serves no adapter or GGUF file: upgrade it, or"
                                + " leave out --adapter and --format");
            }
            archive.notes().forEach(err()::println);
            err().println("Downloaded and verified " + receive(archive, target) + ", " + Hub.formatSize(archive.size())
                    + ".");
        }
        if (form.isAdapter()) {
            noteBasePath(target);
        }
    }

    /** Returns the words for what has arrived. */
    private String receive(ArchiveStream archive, Path target) throws IOException {
        String total = Hub.formatSize(archive.size());
        try (DownloadFolder folder = new DownloadFolder(target, archive.size());
                ProgressLine line = Invocation.of(spec).progress("downloading")) {
            Runnable progress = () ->
                    line.show(archive.received(), archive.size(), Hub.formatSize(archive.received()) + " of " + total);
            if (form.isGguf()) {
                return "the GGUF file, and " + folder.unpackGguf(archive, progress) + " for ollama create";
            }
            int files = folder.unpack(archive, progress);
            return files + (files == 1 ? " file" : " files");
        }
    }

    private void noteBasePath(Path adapter) throws IOException {
        String base = JSON.readTree(adapter.resolve(PeftConfig.FILE).toFile())
                .path(PeftConfig.BASE_MODEL_KEY)
                .asText();
        if (base.startsWith("/") && !Files.isDirectory(Path.of(base))) {
            err().println("The adapter's base model is " + base
                    + " on the cluster. On this machine, name your copy of it with --base.");
        }
    }

    private JsonNode awaitSuccess(ApiClient client) throws InterruptedException {
        JsonNode job = WaitCommand.awaitWithProgress(spec, client, id);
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
