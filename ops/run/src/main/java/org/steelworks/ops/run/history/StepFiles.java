package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.ledger.StepPrefix;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.FileCopies;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.StoredTeacher;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.ops.run.replay.Replay;
import org.steelworks.ops.run.replay.StepReplay;
import org.steelworks.ops.run.start.RunLicence;
import org.steelworks.ops.run.start.RunTokenizer;

/** Writes the state of a run after a given step to files. Blocks on disk I/O and during any replay. */
public final class StepFiles {

    /** Creates a temporary folder, which the caller must delete. */
    @FunctionalInterface
    public interface Scratch {
        Path folder() throws IOException;
    }

    private StepFiles() {}

    /**
     * Returns a folder with the model of a step: the run's checkpoint if it has one, otherwise the result of a replay.
     *
     * @param confined whether a reward program runs without the node's tokens
     */
    public static Path model(StepName name, boolean confined, Scratch scratch, Replay.Listener listener)
            throws IOException {
        try (RecordedRun run = RecordedRun.open(name.run(), null, confined)) {
            StepReplay replay = StepReplay.after(run, name.step());
            Optional<Path> existingCheckpoint =
                    replay.retainedCheckpoint().map(checkpoint -> Path.of(checkpoint.name()));
            // The run's tokenizer and chat template cannot be located from a checkpoint stored outside the run folder.
            if (existingCheckpoint.isPresent()
                    && RunFolder.of(existingCheckpoint.get()).equals(run.dir())) {
                return existingCheckpoint.get();
            }
            Path folder = scratch.folder();
            writeModel(run, name.step(), replay, folder, listener);
            return folder;
        }
    }

    /** Writes the part of a run's folder that export and inference read, as it was after a step. */
    static void writeModel(RecordedRun run, long step, StepReplay replay, Path folder, Replay.Listener listener)
            throws IOException {
        writeCheckpoint(replay, folder.resolve(CheckpointLocation.FOLDER), listener);
        copyTokenizer(run, folder);
        RunLicence.save(RunLicence.savedCopy(run.dir()), folder);
        StoredTeacher.copyDescriptions(run.dir(), step, folder);
        if (run.spec().kind().isFineTuning()) {
            FileCopies.linkModel(run.dir().resolve(TuningRun.FOLDER), folder.resolve(TuningRun.FOLDER));
        }
        if (run.spec().model().spec().hasLora()) {
            run.fetchInitialWeights(listener::note);
            linkStart(run, folder);
        } else if (run.spec().model().init() != null
                && Files.isDirectory(Path.of(run.spec().model().init()))) {
            linkStart(run, folder);
        }
        Files.copy(run.dir().resolve(RunFolder.RECIPE), folder.resolve(RunFolder.RECIPE));
        prefix(run, StepLedgerFile.FILE, step).copyTo(folder);
        Path audits = run.dir().resolve(AuditFile.FILE);
        if (Files.exists(audits)) {
            Files.copy(audits, folder.resolve(AuditFile.FILE), LinkOption.NOFOLLOW_LINKS);
        }
    }

    /** Links the base model into the folder, because an adapter checkpoint and an export look there. */
    private static void linkStart(RecordedRun run, Path folder) throws IOException {
        Files.createSymbolicLink(
                folder.resolve(AdaptedModel.INITIAL_MODEL_FOLDER),
                Path.of(run.spec().model().init()));
    }

    /** @return the fingerprint of the workers that computed the step */
    static Fingerprint writeCheckpoint(StepReplay replay, Path checkpoints, Replay.Listener listener)
            throws IOException {
        if (replay.retainedCheckpoint().isEmpty()) {
            return replay.replay(listener, state -> {
                state.save(checkpoints);
                return state.fingerprint();
            });
        }
        linkCheckpoint(replay.retainedCheckpoint().get(), checkpoints);
        return replay.retainedCheckpoint().get().manifest().facts().fingerprint();
    }

    static void linkCheckpoint(CheckpointFolder checkpoint, Path checkpoints) throws IOException {
        Path copy = checkpoints.resolve(checkpoint.manifest().facts().folder());
        FileCopies.link(Path.of(checkpoint.name()), copy);
        Files.deleteIfExists(copy.resolve(CheckpointPublisher.TIMED_MARKER_FILE));
        Disk.sync(checkpoints);
    }

    static void copyTokenizer(RecordedRun run, Path folder) throws IOException {
        List<Path> candidates = RunTokenizer.candidateFolders(run.dir());
        if (!candidates.isEmpty()) {
            RunTokenizer.copy(candidates.get(0), folder);
        }
    }

    static StepPrefix prefix(RecordedRun run, String file, long step) throws IOException {
        return StepPrefix.of(run.dir().resolve(file), step).orElseThrow(() -> notWritten(run, file, step));
    }

    static IOException notWritten(RecordedRun run, String file, long step) {
        return new IOException(run.dir().resolve(file) + " does not have step " + step
                + " yet: try again in a moment if the run is training, and otherwise choose an earlier step");
    }
}
