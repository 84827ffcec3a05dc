package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.node.http.ErrorCode;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.transfer.upload.LocalFiles;
import org.steelworks.ops.transfer.upload.UploadManifest;
import picocli.CommandLine.Model.CommandSpec;

/** Uploads files and folders to a cluster, shows progress on standard error, and resumes interrupted transfers. */
record Uploader(CommandSpec command, ApiClient client) {
    /**
     * The maximum number of consecutive retries without progress. The backoff doubles from 1 s and totals about a
     * minute.
     */
    private static final int MAX_RETRIES = 6;

    private static final Duration BUSY_POLL_INTERVAL = Duration.ofSeconds(1);

    private record Upload(LocalFiles local, UploadManifest manifest) {}

    /** @return for each local path, the path of its upload on the cluster */
    Map<String, String> send(List<LocalFiles> inputs) throws IOException, InterruptedException {
        List<Upload> uploads = new ArrayList<>();
        for (LocalFiles local : inputs) {
            uploads.add(new Upload(local, buildManifest(local)));
        }
        List<Upload> unfinished = new ArrayList<>();
        Map<String, String> remotePaths = new LinkedHashMap<>();
        try {
            // Register all uploads first, so that an exceeded quota or a full disk is detected before any data is sent.
            for (Upload upload : uploads) {
                if (register(upload)) {
                    unfinished.add(upload);
                }
            }
            for (Upload upload : uploads) {
                Path root = upload.local().root();
                remotePaths.put(root.toString(), transfer(upload) + "/" + root.getFileName());
                unfinished.remove(upload);
            }
            return remotePaths;
        } catch (CommandFailure failure) {
            if (failure.exitCode() != CommandFailure.UNREACHABLE && failure.exitCode() != CommandFailure.INTERRUPTED) {
                unfinished.forEach(upload -> discard(upload, failure));
            }
            throw failure;
        }
    }

    private UploadManifest buildManifest(LocalFiles local) throws IOException {
        long total = local.bytes();
        long[] completedBytes = {0};
        try (ProgressLine line =
                Invocation.of(command).progress("reading " + local.root().getFileName())) {
            return local.manifest(read -> line.show(completedBytes[0] += read, total, ByteSize.format(total)));
        }
    }

    /** Registers an upload. Returns whether the cluster may be missing part of it. */
    private boolean register(Upload upload) throws IOException {
        try {
            return !postManifest(upload).path("missing").isEmpty();
        } catch (CommandFailure failure) {
            if (failure.exitCode() == CommandFailure.UNREACHABLE) {
                return true;
            }
            throw withUploadPath(upload, failure, "");
        }
    }

    private JsonNode postManifest(Upload upload) throws IOException {

        return client.stream(
                "POST",
                ApiClient.UPLOADS,
                CountingRequestBody.of(upload.manifest().json()));
    }

    private void discard(Upload upload, CommandFailure cause) {
        try {
            client.removeUpload(upload.manifest().id());
        } catch (CommandFailure e) {
            // the server expires the upload eventually
            cause.addSuppressed(e);
        }
    }

    /** Transfers all missing data, with retries, and returns the upload's folder on the cluster. */
    private String transfer(Upload upload) throws IOException, InterruptedException {
        long total = upload.manifest().bytes();
        long storedBytes = -1;
        int failures = 0;
        String name = upload.local().root().getFileName().toString();
        try (ProgressLine line = Invocation.of(command).progress("uploading " + name)) {
            while (true) {
                try {
                    JsonNode state = postManifest(upload);
                    long completedBytes = total - missingBytes(state);
                    if (storedBytes < 0) {
                        Invocation.of(command).note(startMessage(upload, state, completedBytes));
                    }
                    if (completedBytes > storedBytes) {
                        storedBytes = completedBytes;
                        failures = 0;
                    }
                    if (state.path("complete").asBoolean()) {
                        return state.path("path").asText();
                    }
                    if (state.path("busy").asBoolean()) {
                        line.show(
                                completedBytes,
                                total,
                                completedBytes < total ? "waiting for another transfer" : "copying to other nodes");
                        TimeUnit.MILLISECONDS.sleep(BUSY_POLL_INTERVAL.toMillis());
                    } else {
                        sendMissing(upload, state, line);
                    }
                } catch (CommandFailure failure) {
                    backOffOrFail(upload, failure, failures++);
                }
            }
        }
    }

    private static long missingBytes(JsonNode state) {
        long bytes = 0;
        for (JsonNode file : state.path("missing")) {
            bytes += file.path("bytes").asLong() - file.path("offset").asLong();
        }
        return bytes;
    }

    private static String startMessage(Upload upload, JsonNode state, long completedBytes) {
        int files = upload.manifest().files().size();
        String description = upload.local().root() + " (" + (files == 1 ? "" : files + " files, ")
                + ByteSize.format(upload.manifest().bytes()) + ")";
        if (state.path("missing").isEmpty()) {
            return "Already uploaded: " + description;
        }
        return "Uploading " + description
                + (completedBytes == 0 ? "" : "; the cluster already has " + ByteSize.format(completedBytes));
    }

    private void sendMissing(Upload upload, JsonNode state, ProgressLine line) throws IOException {
        long total = upload.manifest().bytes();
        long completedBytes = total - missingBytes(state);
        for (JsonNode missing : state.path("missing")) {
            // Send only files listed in the manifest, regardless of the path in the server's response.
            UploadManifest.Entry file = upload.manifest()
                    .entry(missing.path("path").asText())
                    .orElseThrow(() -> new IOException("the cluster asks for a file that is not part of the upload"));
            long offset = missing.path("offset").asLong();
            long before = completedBytes;
            Path path = upload.local().file(file.path());
            try (FileChannel content = FileChannel.open(path)) {
                if (content.size() != file.bytes()) {
                    throw new CommandFailure(CommandFailure.USAGE, path + " changed while it was sent. Submit again");
                }
                client.stream(
                        "PUT",
                        ApiClient.UPLOADS + "/" + upload.manifest().id() + "/files/" + file.sha256() + "?offset="
                                + offset,
                        new CountingRequestBody(
                                Channels.newInputStream(content.position(offset)),
                                file.bytes() - offset,
                                sent -> line.show(
                                        before + sent,
                                        total,
                                        ByteSize.format(before + sent) + " of " + ByteSize.format(total))));
            } catch (CommandFailure failure) {
                // a resumed file may be corrupt after a power cut; the server has now discarded it, so retry
                if (offset == 0 || !hasCode(failure, ErrorCode.WRONG_CONTENT)) {
                    throw failure;
                }
            }
            completedBytes += file.bytes() - offset;
        }
    }

    private void backOffOrFail(Upload upload, CommandFailure failure, int failures) throws InterruptedException {
        boolean retryable = failure.exitCode() == CommandFailure.UNREACHABLE
                || Stream.of(ErrorCode.UPLOAD_CONFLICT, ErrorCode.NO_SUCH_UPLOAD, ErrorCode.TOO_SLOW)
                        .anyMatch(code -> hasCode(failure, code));
        if (!retryable) {
            throw withUploadPath(upload, failure, "");
        }
        if (failures == MAX_RETRIES) {
            throw new CommandFailure(
                    CommandFailure.UNREACHABLE,
                    withUploadPath(upload, failure, ". Repeat the command to resume the upload")
                            .getMessage(),
                    failure);
        }
        if (failures == 0) {
            Invocation.of(command).note("The upload was interrupted; trying to resume it");
        }
        TimeUnit.SECONDS.sleep(1L << failures);
    }

    static boolean hasCode(CommandFailure failure, ErrorCode code) {
        return failure.getMessage().contains("[" + code.number() + "]");
    }

    private static CommandFailure withUploadPath(Upload upload, CommandFailure failure, String suffix) {
        return new CommandFailure(
                failure.exitCode(),
                upload.local().root() + " was not uploaded: " + failure.getMessage() + suffix,
                failure);
    }
}
