package org.steelworks.core.jobfiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.RecipeResource;

/** Deletes a job's folder unless another job needs it. It follows no link. Blocks on disk I/O. */
public record FolderDeletion(
        JobFolder job, List<JobFolder> others, List<Addition> adding, Path jobsDir, AddedData addedData) {
    private static final Set<RecipeResource.Purpose> REPLAYS =
            Set.of(RecipeResource.Purpose.FORKED_RUN, RecipeResource.Purpose.VERIFIED_RUN);

    /** Shards that are being added to a job, and that its folder does not list yet. */
    public record Addition(JobId job, List<String> paths) {}

    /** Lists the files and folders that were added to a run after its submission, including pending additions. */
    @FunctionalInterface
    public interface AddedData {
        List<Path> of(Path run) throws IOException;
    }

    /**
     * Returns the paths of the user's own files relative to the folder. They include those that only a copy has.
     *
     * @throws IOException if the deletion is refused, in which case nothing was deleted, or if it fails
     */
    public List<String> run() throws IOException {
        Path dir = real(job.dir());
        FolderReaders readers = new FolderReaders(dir);
        for (Addition addition : adding) {
            List<Path> paths = addition.paths().stream().map(Path::of).toList();
            if (addition.job().equals(job.job()) || readers.anyReadsData(paths)) {
                throw new IOException("data is being added to job " + addition.job() + ", which needs " + job.dir());
            }
        }
        if (Files.notExists(job.dir(), LinkOption.NOFOLLOW_LINKS)) {
            return inputsIn(dir);
        }
        if (Files.isSymbolicLink(job.dir())) {
            throw new IOException(job.dir() + " is a symbolic link");
        }
        if (real(jobsDir).startsWith(dir)) {
            throw new IOException(job.dir() + " contains the cluster's own files");
        }
        for (JobFolder other : others) {
            if (needs(other, dir, readers)) {
                throw new IOException("job " + other.job() + " needs " + job.dir() + " until it is deleted too"
                        + (other.ended() ? "" : " or has succeeded"));
            }
        }
        List<String> kept = inputsIn(dir);
        deleteExcept(dir, kept);
        return kept;
    }

    /** A user may have put the job's data or model into the folder. */
    private List<String> inputsIn(Path dir) throws IOException {
        List<Path> inputs = new ArrayList<>();
        for (RecipeResource.File file : job.files()) {
            if (file.purpose() != RecipeResource.Purpose.OUTPUT) {
                inputs.add(real(file.path()));
            }
        }
        for (Path added : added(job, job.dir())) {
            inputs.add(real(added));
        }
        return inputs.stream()
                .filter(input -> input.startsWith(dir))
                .map(input -> dir.relativize(input).toString())
                .distinct()
                .toList();
    }

    /**
     * Deletes a job's folder, or a copy of it, without the user's own files.
     *
     * @param kept the result of {@link #run}
     */
    public static void deleteExcept(Path dir, List<String> kept) throws IOException {
        deleteTree(dir, kept.stream().map(dir::resolve).toList());
    }

    private boolean needs(JobFolder other, Path dir, FolderReaders readers) throws IOException {
        if (other.isStageOf(job)) {
            return !other.ended();
        }
        if (real(other.dir()).startsWith(dir) || (job.isStageOf(other) && !other.succeeded())) {
            return true;
        }
        List<Path> data = new ArrayList<>(other.succeeded() ? List.of() : added(other, other.dir()));
        for (RecipeResource.File file : other.files()) {
            // A finished run has copies of its inputs.
            if (other.succeeded() && file.purpose() != RecipeResource.Purpose.OUTPUT) {
                continue;
            }
            Path run = Path.of(file.path().toString().replaceFirst("@[^/@]*$", ""));
            if (readers.passesThrough(file.path()) || readers.passesThrough(run)) {
                return true;
            }
            if (file.purpose() == RecipeResource.Purpose.DATA) {
                data.add(file.path());
            } else if (REPLAYS.contains(file.purpose()) || !run.equals(file.path())) {
                // A replay reads the shards of the run that it repeats.
                data.addAll(added(other, run));
            }
        }
        return readers.anyReadsData(data);
    }

    private List<Path> added(JobFolder user, Path run) throws IOException {
        try {
            return addedData.of(run);
        } catch (IOException e) {
            // The cause may quote a file that the caller may not read.
            throw new IOException(
                    "it is unknown which shards job " + user.job() + " needs, because the list of added data in " + run
                            + " cannot be read",
                    e);
        }
    }

    private static Path real(Path path) throws IOException {
        return Files.exists(path) ? path.toRealPath() : real(path.getParent()).resolve(path.getFileName());
    }

    private static void deleteTree(Path path, List<Path> kept) throws IOException {
        if (kept.stream().noneMatch(input -> input.startsWith(path))) {
            Disk.delete(path);
        } else if (!kept.contains(path) && Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : Disk.list(path)) {
                deleteTree(entry, kept);
            }
        }
    }
}
