package org.steelworks.ops.node.wiring;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.core.home.ClusterHome;
import org.steelworks.core.home.FolderSite;
import org.steelworks.core.home.Relocation;
import org.steelworks.core.jobfiles.JobFolder;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.run.files.EventFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.folder.StoredPaths;
import org.steelworks.ops.transfer.mirror.MirrorRestore;

/** Shows the scheduler the folders of jobs, as this control node sees them. */
record NodeFolders(ClusterHome home) implements FolderSite {
    private static final Pattern SAVED_EVENT =
            Pattern.compile("\\{\"time\":\"([^\"]*)\",\"type\":\"" + RunNotice.Type.CHECKPOINT.key() + "\"");

    @Override
    public boolean hasProgress(JobFolder job) {
        if (job.kind() == RunKind.PIPELINE) {
            return !ClusterHome.isVacant(job.dir());
        }
        return job.kind().trains()
                ? RunInputCopies.hasStarted(job.dir())
                : Stream.of(EventFile.FILE, RunFolder.RECIPE)
                        .map(job.dir()::resolve)
                        .anyMatch(Files::exists);
    }

    @Override
    public Optional<Path> lostCheckpoints(JobFolder job, long sinceMs) throws IOException {
        Path checkpoints = job.files().stream()
                .filter(file -> file.key().equals("checkpoint.dir"))
                .map(RecipeResource.File::path)
                .findFirst()
                .orElse(job.dir().resolve(CheckpointLocation.FOLDER));
        Path events = job.dir().resolve(EventFile.FILE);
        if (!ClusterHome.isVacant(checkpoints) || !Files.isRegularFile(events, LinkOption.NOFOLLOW_LINKS)) {
            return Optional.empty();
        }
        // Without the zone, the texts sort like the times.
        String since = Instant.ofEpochMilli(sinceMs).toString().replace("Z", "");
        // A crash may have cut a character in two.
        try (Stream<String> lines = Files.lines(events, StandardCharsets.ISO_8859_1)) {
            return lines.map(SAVED_EVENT::matcher)
                            .filter(Matcher::lookingAt)
                            .anyMatch(event -> event.group(1).compareTo(since) >= 0)
                    ? Optional.of(checkpoints)
                    : Optional.empty();
        }
    }

    @Override
    public boolean canRestoreFrom(S3Url mirror) throws IOException {
        return MirrorRestore.holdsRun(mirror, S3Settings.ofEnvironment());
    }

    @Override
    public void relocate(Path dir, Relocation relocation) throws IOException {
        StoredPaths.relocate(dir, relocation);
    }
}
