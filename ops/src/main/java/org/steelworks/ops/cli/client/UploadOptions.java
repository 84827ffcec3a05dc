package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.node.http.ErrorCode;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.run.data.ShardCheck;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.transfer.upload.LocalFiles;
import org.steelworks.ops.transfer.upload.UploadManifest;
import org.steelworks.ops.transfer.upload.UploadRefused;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Decides which of the paths that a command names must be uploaded, and uploads them. */
public final class UploadOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Option(
            names = "--no-upload",
            description =
                    "Upload nothing: the job reads every path on the cluster (default: upload the local files that"
                            + " the job cannot read in place).")
    private boolean noUpload;

    /**
     * Uploads the local paths that a job cannot read directly on the cluster.
     *
     * @param paths absolute, normalized paths
     * @return a map from each uploaded local path to its path on the cluster
     */
    public Map<String, String> upload(ApiClient client, Collection<Path> paths)
            throws IOException, InterruptedException {
        List<LocalFiles> pendingUploads = new ArrayList<>();
        for (Path path : paths.stream().distinct().toList()) {
            if (noUpload || !Files.exists(path)) {
                continue;
            }
            JsonNode remoteInfo;
            try {
                remoteInfo = client.checkRemotePath(path, LocalFiles.identity(path));
            } catch (CommandFailure failure) {
                if (Uploader.hasCode(failure, ErrorCode.NO_SUCH_ROUTE)) {
                    // earlier releases do not support uploads
                    return Map.of();
                }
                throw failure;
            }
            long quota = remoteInfo.path("quota_bytes").asLong();
            toUpload(path, remoteInfo).ifPresent(local -> pendingUploads.add(withinQuota(local, quota)));
        }
        try {
            return new Uploader(command, client).send(pendingUploads);
        } catch (UploadRefused e) {
            throw toFailure(e);
        }
    }

    /** Refuses a recipe that contradicts its local shards, before they are uploaded. {@code dir} may be null. */
    Recipe requireFit(Recipe recipe, Path dir) {
        if (!noUpload) {
            ShardCheck.require(recipe, dir);
        }
        return recipe;
    }

    /** Checks the quota before hashing, which can take hours. */
    private static LocalFiles withinQuota(LocalFiles local, long quota) {
        if (local.bytes() > quota) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "cannot upload: " + local.root() + " has " + ByteSize.format(local.bytes())
                            + ", more than the token's quota of " + ByteSize.format(quota)
                            + ". Ask an administrator to raise steel.uploads.quota, or give --no-upload if the cluster has"
                            + " a copy");
        }
        return local;
    }

    /**
     * Returns the files to upload, or empty if the job can read the path in place. A path that cannot be uploaded is
     * read in place if the cluster can read it.
     */
    private static Optional<LocalFiles> toUpload(Path path, JsonNode remoteInfo) throws IOException {
        if (remoteInfo.path("same_file").asBoolean()) {
            return Optional.empty();
        }
        try {
            rejectRunFolder(path);
            LocalFiles local = LocalFiles.list(path, UploadManifest.MAX_FILES);
            if (local.files().isEmpty()) {
                throw new UploadRefused(UploadRefused.Reason.INVALID, path + " has no files", "Correct the path");
            }
            return local.listingDigest().equals(remoteInfo.path("listing").asText())
                    ? Optional.empty()
                    : Optional.of(local);
        } catch (UploadRefused e) {
            if (remoteInfo.path("readable").asBoolean()) {
                return Optional.empty();
            }
            throw toFailure(e);
        }
    }

    /**
     * Rejects runs and checkpoints. A checkpoint needs its run's tokenizer and chat template, and a run refers to other
     * local paths.
     */
    private static void rejectRunFolder(Path path) throws UploadRefused {
        Optional<Path> run = Stream.iterate(path, folder -> folder != null, Path::getParent)
                .limit(3)
                .filter(folder -> folder.equals(path) || path.startsWith(folder.resolve(CheckpointLocation.FOLDER)))
                .filter(folder -> Files.exists(folder.resolve(RunFolder.RECIPE))
                        && Files.isDirectory(folder.resolve(CheckpointLocation.FOLDER)))
                .findFirst();
        if (run.isPresent()) {
            throw new UploadRefused(
                    UploadRefused.Reason.INVALID,
                    path + " is a training run or its checkpoint",
                    "Export its model with steel export " + path + " --out DIR, and name DIR instead");
        }
    }

    private static CommandFailure toFailure(UploadRefused e) {
        return new CommandFailure(CommandFailure.USAGE, "cannot upload: " + e.getMessage() + ". " + e.hint(), e);
    }
}
