package org.steelworks.checkpoint.catalog;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;

/** Finds what a user means by a path: a checkpoint, a folder of checkpoints, or a run's folder. */
public final class CheckpointLocation {
    /** Name of the folder of checkpoints in a run's folder. */
    public static final String FOLDER = "checkpoints";

    /**
     * A checkpoint that was found.
     *
     * @param checkpoint which passed the check; {@link #find} verifies it in full
     * @param passedOver sentences on newer ones that cannot be used
     */
    public record Found(CheckpointFolder checkpoint, List<String> passedOver) {
        public Found {
            passedOver = List.copyOf(passedOver);
        }
    }

    /**
     * A whole checkpoint of a run.
     *
     * @param chapter of the run that its step belongs to
     */
    public record Whole(long step, long chapter) {}

    private CheckpointLocation() {}

    /**
     * The catalog of a run's folder or of a folder of checkpoints.
     *
     * @throws NoSuchFileException where there is no such folder
     */
    public static CheckpointCatalog catalog(Path path) throws NoSuchFileException {
        Path inside = path.resolve(FOLDER);
        Path folder = Files.isDirectory(inside) ? inside : path;
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(path + ": is not a folder; specify a run's folder or one with checkpoints");
        }
        return new CheckpointCatalog(new DirectoryStore(folder));
    }

    /**
     * The step of the newest complete checkpoint of a run that may still train, without verifying it; empty for any other folder.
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
     * The whole checkpoints of a run that may still train, oldest first, without verifying them; none that a later chapter
     * superseded.
     *
     * @param run the run's folder
     */
    public static List<Whole> whole(Path run) throws IOException {
        List<Chapter> chapters = chapters(run);
        List<Whole> whole = new ArrayList<>();
        for (CheckpointCatalog.Listing listing : catalog(run).list()) {
            if (listing.complete()
                    && !CheckpointPublisher.superseded(
                            listing.checkpoint().manifest().facts(), chapters.get(chapters.size() - 1))) {
                long chapter = chapters.stream()
                        .filter(one -> one.step() < listing.step())
                        .mapToLong(Chapter::number)
                        .max()
                        .orElse(1);
                whole.add(new Whole(listing.step(), chapter));
            }
        }
        return whole;
    }

    /** Only a ledger with several has to be read from its start. */
    private static List<Chapter> chapters(Path run) throws IOException {
        Chapter present = StepLedgerReader.chapter(new DirectoryStore(run), "");
        if (present.number() == 1) {
            return List.of(present);
        }
        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(run), "")) {
            return ledger.chapters();
        }
    }

    /**
     * The checkpoint of that folder itself, or the newest one in it whose every checksum holds and that no later chapter of
     * its run has superseded.
     *
     * @throws NoSuchFileException where there is none
     * @throws FormatException where all are damaged; the message says what is wrong with each
     */
    public static Found find(Path path) throws IOException {
        if (Files.exists(path.resolve(Manifest.FILE))) {
            CheckpointFolder checkpoint = CheckpointFolder.open(new DirectoryStore(path), "");
            checkpoint.verify();
            return new Found(checkpoint, List.of());
        }
        return newest(path, CheckpointCatalog::fault);
    }

    /**
     * The newest checkpoint in a run's folder or a folder of checkpoints, as in {@link #find}, with the caller's own check.
     *
     * @param check returns what is wrong with a complete checkpoint, or null
     */
    public static Found newest(Path path, Function<CheckpointFolder, String> check) throws IOException {
        List<CheckpointCatalog.Listing> listings = catalog(path).list();
        Chapter present = Files.isDirectory(path.resolve(FOLDER))
                ? StepLedgerReader.chapter(new DirectoryStore(path), "")
                : Chapter.first(null);
        List<String> passedOver = new ArrayList<>();
        for (int i = listings.size() - 1; i >= 0; i--) {
            CheckpointCatalog.Listing listing = listings.get(i);
            String fault = listing.complete() ? check.apply(listing.checkpoint()) : listing.fault();
            if (fault == null
                    && CheckpointPublisher.superseded(
                            listing.checkpoint().manifest().facts(), present)) {
                fault = "chapter " + present.number() + " began after step " + present.step() + " and superseded it";
            }
            if (fault == null) {
                return new Found(listing.checkpoint(), passedOver);
            }
            passedOver.add("step " + listing.step() + " was skipped: " + fault);
        }
        if (passedOver.isEmpty()) {
            throw new NoSuchFileException(
                    path + ": holds no checkpoint; specify a run's folder or one with checkpoints");
        }
        throw new FormatException(path + " holds no usable checkpoint: " + String.join("; ", passedOver));
    }
}
