package org.steelworks.core.jobfiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.RecipeResource;

/** Deletes a job's folder unless another job needs it. It follows no link. Blocks on disk I/O. */
public record FolderDeletion(JobFolder job, List<JobFolder> others, Path jobsDir) {
    /** @throws IOException if the deletion is refused, in which case nothing was deleted, or if it fails */
    public void run() throws IOException {
        if (Files.notExists(job.dir(), LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Path dir = real(job.dir());
        if (Files.isSymbolicLink(job.dir())) {
            throw new IOException(job.dir() + " is a symbolic link");
        }
        if (real(jobsDir).startsWith(dir)) {
            throw new IOException(job.dir() + " contains the cluster's own files");
        }
        for (JobFolder other : others) {
            if (needs(other, dir)) {
                throw new IOException("job " + other.job() + " needs " + job.dir() + " until it is deleted too"
                        + (other.ended() ? "" : " or has succeeded"));
            }
        }
        List<Path> inputs = new ArrayList<>();
        for (RecipeResource.File file : job.files()) {
            // A user may have put the job's data or model into the folder.
            if (file.purpose() != RecipeResource.Purpose.OUTPUT) {
                inputs.add(real(file.path()));
            }
        }
        deleteExcept(dir, inputs);
    }

    private boolean needs(JobFolder other, Path dir) throws IOException {
        if (other.isStageOf(job)) {
            return !other.ended();
        }
        if (real(other.dir()).startsWith(dir) || (job.isStageOf(other) && !other.succeeded())) {
            return true;
        }
        for (RecipeResource.File file : other.files()) {
            // A finished run has copies of its inputs.
            boolean inUse = !other.succeeded() || file.purpose() == RecipeResource.Purpose.OUTPUT;
            Path run = Path.of(file.path().toString().replaceFirst("@[^/@]*$", ""));
            if (inUse && (real(file.path()).startsWith(dir) || real(run).startsWith(dir))) {
                return true;
            }
        }
        return false;
    }

    private static Path real(Path path) throws IOException {
        return Files.exists(path) ? path.toRealPath() : real(path.getParent()).resolve(path.getFileName());
    }

    private static void deleteExcept(Path path, List<Path> kept) throws IOException {
        if (kept.stream().noneMatch(input -> input.startsWith(path))) {
            Disk.delete(path);
        } else if (!kept.contains(path) && Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : Disk.list(path)) {
                deleteExcept(entry, kept);
            }
        }
    }
}
