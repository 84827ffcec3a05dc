package org.steelworks.checkpoint.catalog;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;

/** Resolves a user-supplied path, which may be a checkpoint, a folder of checkpoints or a run folder. */
public final class CheckpointLocation {
    /** Name of the folder of checkpoints in a run's folder. */
    public static final String FOLDER = "checkpoints";

    /**
     * The result of a checkpoint search.
     *
     * @param checkpoint the checkpoint that passed the check; {@link #find} verifies it in full
     * @param skipMessages one message for each newer checkpoint that was skipped as unusable
     */
    public record SearchResult(CheckpointFolder checkpoint, List<String> skipMessages) {
        public SearchResult {
            skipMessages = List.copyOf(skipMessages);
        }
    }

    /**
     * A complete checkpoint of a run.
     *
     * @param chapter the chapter that contains the step
     */
    public record CompleteCheckpoint(long step, long chapter) {}

    private CheckpointLocation() {}

    /**
     * Returns the catalog of a run folder or a folder of checkpoints.
     *
     * @throws NoSuchFileException if the folder does not exist
     */
    public static CheckpointCatalog catalog(Path path) throws NoSuchFileException {
        Path checkpointsFolder = path.resolve(FOLDER);
        Path folder = Files.isDirectory(checkpointsFolder) ? checkpointsFolder : path;
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(path + ": is not a folder; specify a run's folder or one with checkpoints");
        }
        return new CheckpointCatalog(new DirectoryStore(folder));
    }

    /**
     * Returns the step of a run's newest complete checkpoint, without verifying it. The run may still be training.
     * Returns empty if the path is not a run folder or has no complete checkpoint.
     */
    public static OptionalLong newestStep(Path path) throws IOException {
        if (!Files.isDirectory(path.resolve(FOLDER))) {
            return OptionalLong.empty();
        }
        return catalog(path).list().stream()
                .filter(CheckpointCatalog.Listing::complete)
                .mapToLong(CheckpointCatalog.Listing::step)
                .max();
    }

    /**
     * Lists a run's complete checkpoints, oldest first, without verifying them. Omits those superseded by a later
     * chapter. The run may still be training.
     *
     * @param run the run's folder
     */
    public static List<CompleteCheckpoint> completeCheckpoints(Path run) throws IOException {
        List<Chapter> chapters = chapters(run);
        List<CompleteCheckpoint> completeCheckpoints = new ArrayList<>();
        for (CheckpointCatalog.Listing listing : catalog(run).list()) {
            if (listing.complete()
                    && !CheckpointPublisher.isSuperseded(
                            listing.checkpoint().manifest().facts(), chapters.get(chapters.size() - 1))) {
                long chapter = chapters.stream()
                        .filter(candidate -> candidate.step() < listing.step())
                        .mapToLong(Chapter::number)
                        .max()
                        .orElse(1);
                completeCheckpoints.add(new CompleteCheckpoint(listing.step(), chapter));
            }
        }
        return completeCheckpoints;
    }

    /** Returns the run's chapters. Scans the whole ledger only if there is more than one. */
    public static List<Chapter> chapters(Path run) throws IOException {
        Chapter currentChapter = StepLedgerReader.chapter(new DirectoryStore(run), "");
        if (currentChapter.number() == 1) {
            return List.of(currentChapter);
        }
        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(run), "")) {
            return ledger.chapters();
        }
    }

    /**
     * Returns the checkpoint at {@code path}, or else the newest one under it that passes verification and is not
     * superseded by a later chapter.
     *
     * @throws NoSuchFileException if there is no checkpoint
     * @throws FormatException if all are damaged; the message gives the error for each
     */
    public static SearchResult find(Path path) throws IOException {
        if (Files.exists(path.resolve(Manifest.FILE))) {
            CheckpointFolder checkpoint = CheckpointFolder.open(new DirectoryStore(path), "");
            checkpoint.verify();
            return new SearchResult(checkpoint, List.of());
        }
        return newest(path, CheckpointCatalog::fault);
    }

    /** Like {@link #find}, but reads only manifests. */
    public static SearchResult findUnverified(Path path) throws IOException {
        return Files.exists(path.resolve(Manifest.FILE))
                ? new SearchResult(CheckpointFolder.open(new DirectoryStore(path), ""), List.of())
                : newest(path, unverified -> null);
    }

    /**
     * Like {@link #find} for a run folder or a folder of checkpoints, but validates each candidate with {@code check}.
     *
     * @param check returns an error message for an unusable checkpoint, or null for a usable one
     * @throws NewerCopy.Behind if another control node has a newer checkpoint of the run
     */
    public static SearchResult newest(Path path, Function<CheckpointFolder, String> check) throws IOException {
        return newest(path, step -> true, check);
    }

    /** Searches only the checkpoints of some steps. */
    public static SearchResult newest(Path path, LongPredicate steps, Function<CheckpointFolder, String> check)
            throws IOException {
        NewerCopy.requireCurrent(path);
        List<CheckpointCatalog.Listing> listings = catalog(path).list().stream()
                .filter(listing -> steps.test(listing.step()))
                .toList();
        Chapter currentChapter = Files.isDirectory(path.resolve(FOLDER))
                ? StepLedgerReader.chapter(new DirectoryStore(path), "")
                : Chapter.first(null);
        List<String> skipped = new ArrayList<>();
        for (int i = listings.size() - 1; i >= 0; i--) {
            CheckpointCatalog.Listing listing = listings.get(i);
            String fault = listing.complete() ? check.apply(listing.checkpoint()) : listing.fault();
            if (fault == null
                    && CheckpointPublisher.isSuperseded(
                            listing.checkpoint().manifest().facts(), currentChapter)) {
                fault = "chapter " + currentChapter.number() + " began after step " + currentChapter.step()
                        + " and superseded it";
            }
            if (fault == null) {
                return new SearchResult(listing.checkpoint(), skipped);
            }
            skipped.add("step " + listing.step() + " was skipped: " + fault);
        }
        if (skipped.isEmpty()) {
            throw new NoSuchFileException(
                    path + ": holds no checkpoint; specify a run's folder or one with checkpoints");
        }
        throw new FormatException(path + " holds no usable checkpoint: " + String.join("; ", skipped));
    }
}
