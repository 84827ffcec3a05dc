package org.steelworks.ops.run.scores;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.core.io.Futures;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * The chapters of a run's checkpoints before an evaluation loads one. A rollback during the evaluation can replace the
 * checkpoint, and the score must keep the chapter of the weights that it was computed with.
 *
 * @param byStep the chapter of each checkpoint
 * @param current the chapter of the checkpoints that the run saves next
 * @param fault why the chapters are unknown, or empty
 */
public record ScoredChapters(NavigableMap<Long, Long> byStep, long current, String fault) {
    /** The suffix of a file beside a copy of a checkpoint, which holds its chapter. */
    private static final String NOTE = ".chapter";

    /** Reads the chapters of the run that a model belongs to. The model may be a run, a checkpoint or anything else. */
    public static ScoredChapters read(Path model) {
        Path run = RunFolder.of(model);
        NavigableMap<Long, Long> byStep = new TreeMap<>();
        if (!Files.isRegularFile(run.resolve(RunFolder.RECIPE))
                || !Files.isDirectory(run.resolve(CheckpointLocation.FOLDER))) {
            return new ScoredChapters(byStep, 1, "");
        }
        try {
            long current = StepLedgerReader.chapter(new DirectoryStore(run), "").number();
            if (current > 1) {
                CheckpointLocation.completeCheckpoints(run)
                        .forEach(checkpoint -> byStep.put(checkpoint.step(), checkpoint.chapter()));
            }
            return new ScoredChapters(byStep, current, "");
        } catch (IOException | FormatException e) {
            return new ScoredChapters(byStep, 1, Futures.message(e));
        }
    }

    /** Notes a checkpoint's chapter beside a copy in its run's folder, which may outlive the checkpoint. */
    public static void noteForCopy(Path checkpoint, Path copy) throws IOException {
        OptionalLong step = RunScores.step(checkpoint);
        if (step.isPresent()) {
            Disk.replace(note(copy), Long.toString(read(checkpoint).chapter(checkpoint, step.getAsLong())));
        }
    }

    long chapter(Path checkpoint, long step) throws IOException {
        if (Files.isRegularFile(note(checkpoint))) {
            try {
                return Long.parseLong(Files.readString(note(checkpoint)));
            } catch (NumberFormatException e) {
                throw new IOException(note(checkpoint) + " does not hold a chapter's number: delete it");
            }
        }
        if (!fault.isEmpty()) {
            throw new IOException(fault);
        }
        return byStep.getOrDefault(step, byStep.higherKey(step) == null ? current : 1);
    }

    private static Path note(Path copy) {
        return copy.resolveSibling(copy.getFileName() + NOTE);
    }
}
