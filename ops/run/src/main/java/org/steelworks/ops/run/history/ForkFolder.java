package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.ledger.StepPrefix;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.ledger.Fork;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ForkSpec;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.platform.version.BuildsFile;
import org.steelworks.ops.run.data.RunData;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.run.finetune.InitialWeights;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.FileCopies;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.StoredTeacher;
import org.steelworks.ops.run.recipe.FirstArithmetic;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.ops.run.replay.Replay;
import org.steelworks.ops.run.replay.StepReplay;
import org.steelworks.ops.run.start.InitialModelCopy;
import org.steelworks.ops.run.start.RunLicence;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.run.tokens.TeacherTokens;
import org.steelworks.ops.run.trust.ModelTrust;

/**
 * Creates a fork's folder as if its run had stopped after the fork step. The ledger is written last, so a folder
 * without one is incomplete and is recreated. The parent is only read. If it has no checkpoint at that step, the fork
 * gets the previous one, and its workers replay the remaining steps.
 */
final class ForkFolder {

    /**
     * A temporary subfolder that marks the fork as incomplete. It holds an empty marker file named after the replay's
     * starting checkpoint.
     */
    private static final String UNFINISHED = "fork.tmp";

    private static final String METRICS = "metrics.jsonl";

    private final RecordedRun parent;
    private final Recipe recipe;
    private final ForkSpec fork;
    private final Path dir;
    private final Path checkpoints;

    ForkFolder(RecordedRun parent, Recipe recipe, Path dir) {
        this.parent = parent;
        this.recipe = recipe;
        this.fork = recipe.training().fork();
        this.dir = dir;
        this.checkpoints = RunFolder.checkpoints(dir, recipe.training().checkpoint());
    }

    /** @param local whether the workers will be on this machine */
    void create(boolean local, Replay.Listener listener) throws IOException {
        Fork ledgerEntry = ForkChanges.of(parent, recipe);
        StepReplay replay = StepReplay.after(parent, fork.step());
        replay.requireReplies();
        // null before the parent's first checkpoint; the replay then shows whether the workers reproduce the parent bit
        // for bit
        Fingerprint workerFingerprint = local && needsWorkerReplay(replay)
                ? replay.requireMatchingLocalFingerprint()
                : replay.fingerprint().orElse(null);
        Path unfinished = dir.resolve(UNFINISHED);
        boolean isNew = !Files.exists(dir);
        if (Files.exists(unfinished)) {
            clear();
        } else {
            requireNoConflicts();
        }
        Disk.createFolders(unfinished);
        try {
            write(ledgerEntry, replay, workerFingerprint, unfinished, listener);
        } catch (IOException | RuntimeException e) {
            clear();
            if (isNew) {
                Disk.delete(dir);
            }
            throw e;
        }
        Disk.rename(unfinished.resolve(StepLedgerFile.FILE), dir.resolve(StepLedgerFile.FILE));
        Disk.sync(dir);
        Disk.delete(unfinished);
    }

    private boolean needsWorkerReplay(StepReplay replay) {
        return fork.step() > 0 && replay.retainedCheckpoint().isEmpty();
    }

    /** Returns the fingerprint of the fork's step, or null if it is not known. */
    private Fingerprint writeState(
            StepReplay replay, Fingerprint workerFingerprint, Path unfinished, Replay.Listener listener)
            throws IOException {
        if (fork.step() == 0) {
            return replay.replay(listener, Replay::fingerprint);
        }
        if (!needsWorkerReplay(replay)) {
            return StepFiles.writeCheckpoint(replay, checkpoints, listener);
        }
        if (replay.base().isPresent()) {
            Files.createFile(
                    unfinished.resolve(replay.base().get().manifest().facts().folder()));
            StepFiles.linkCheckpoint(replay.base().get(), checkpoints);
        }
        return workerFingerprint;
    }

    private List<Path> files() {
        Stream<Path> runFiles = Stream.of(
                        METRICS,
                        AuditFile.FILE,
                        BuildsFile.FILE,
                        RunInputCopies.CONFIG,
                        InitialModelOrigin.FILE,
                        FirstArithmetic.FILE,
                        RunFolder.RECIPE,
                        RunDataFile.FILE,
                        RunTokenizer.FOLDER,
                        RunLicence.FOLDER,
                        RunInputCopies.TEACHERS,
                        TuningRun.FOLDER,
                        ReplyFiles.FOLDER,
                        AdaptedModel.INITIAL_MODEL_FOLDER)
                .map(dir::resolve);
        Stream<Path> state = Stream.of(
                        CheckpointMetadata.folder(fork.step()), CheckpointMetadata.temporaryFolder(fork.step()))
                .map(checkpoints::resolve);
        return Stream.concat(
                        Stream.concat(runFiles, state),
                        chapterStartCheckpoints().stream().map(checkpoints::resolve))
                .toList();
    }

    /** The names of the checkpoints that the inherited chapters began with. */
    private List<String> chapterStartCheckpoints() {
        return parent.ledger().replayChapters().stream()
                .map(Chapter::step)
                .filter(step -> step > 0 && step < fork.step())
                .distinct()
                .map(CheckpointMetadata::folder)
                .toList();
    }

    private void requireNoConflicts() throws IOException {
        for (Path path : List.of(dir, checkpoints)) {
            Path realPath = realPath(path);
            if (realPath.startsWith(realPath(parent.dir())) || realPath.startsWith(realPath(parent.checkpoints()))) {
                throw new IllegalArgumentException(
                        path + " is inside the parent's files, which a fork never changes: choose another folder");
            }
        }
        List<Path> conflicts =
                new ArrayList<>(files().stream().filter(Files::exists).toList());
        if (Files.isDirectory(checkpoints)) {
            conflicts.addAll(Disk.list(checkpoints));
        }
        if (!conflicts.isEmpty()) {
            throw new FileAlreadyExistsException(conflicts.get(0) + ": is in the way of the fork; choose a new folder");
        }
    }

    /** Resolves symbolic links in the part of the path that exists. */
    private static Path realPath(Path path) throws IOException {
        return Files.exists(path)
                ? path.toRealPath()
                : realPath(path.getParent()).resolve(path.getFileName());
    }

    private void clear() throws IOException {
        for (Path file : files()) {
            Disk.delete(file);
        }
        for (Path base : Disk.list(
                dir.resolve(UNFINISHED), file -> file.getFileName().toString().startsWith("step-"))) {
            Disk.delete(checkpoints.resolve(base.getFileName()));
        }
        Disk.delete(dir.resolve(UNFINISHED));
    }

    private void write(
            Fork ledgerEntry,
            StepReplay replay,
            Fingerprint workerFingerprint,
            Path unfinished,
            Replay.Listener listener)
            throws IOException {
        AuditFile.inherit(parent.dir(), fork.step(), dir);
        BuildsFile.inherit(parent.dir(), fork.step(), dir);
        StepPrefix ledger = StepFiles.prefix(parent, StepLedgerFile.FILE, fork.step());
        StepPrefix metrics = StepFiles.prefix(parent, METRICS, fork.step());
        if (metrics.chapter() != ledger.chapter()) {
            throw StepFiles.notWritten(parent, METRICS, fork.step());
        }
        parent.fetchInitialWeights(listener::note);
        if (parent.spec().kind().isFineTuning()) {
            // in pretraining, the adapter check or the replay detects changed initial weights
            replay.requireSameRecipeDigest(RunData.recipeDigestOf(parent.spec(), parent.dir()));
        }
        copyTeachers(ledgerEntry, listener);
        Fingerprint fingerprint = writeState(replay, workerFingerprint, unfinished, listener);
        RunDataFile.write(dir, ForkChanges.data(parent, fork));
        for (String checkpoint : chapterStartCheckpoints()) {
            // retention of earlier releases may have deleted it
            if (Files.isDirectory(parent.checkpoints().resolve(checkpoint))
                    && !Files.exists(checkpoints.resolve(checkpoint))) {
                FileCopies.link(parent.checkpoints().resolve(checkpoint), checkpoints.resolve(checkpoint));
                Disk.sync(checkpoints);
            }
        }
        copyInputs();
        // The entries of later steps let an unchanged fork repeat its parent. In a changed one, they cease to fit.
        ReplyFiles.copy(parent.dir(), dir);
        String text = recipe.resolvedYaml();
        new AtomicPublish(new DirectoryStore(dir)).file("", RunFolder.RECIPE, text.getBytes(StandardCharsets.UTF_8));
        metrics.copyTo(dir);
        ledger.copyTo(unfinished);
        try (StepLedgerFile file = StepLedgerFile.open(new DirectoryStore(unfinished), "")) {
            file.fork(ledgerEntry, fingerprint);
        }
        listener.note(ledgerEntry.describe());
        ForkChanges.warnings(parent, recipe).forEach(listener::warn);
    }

    /** The fork keeps the teachers of the steps that it inherits, because a replay needs them. */
    private void copyTeachers(Fork ledgerEntry, Replay.Listener listener) throws IOException {
        RunSpec.Training spec = recipe.training();
        if (spec.teacherPath().isEmpty()) {
            return;
        }
        for (Map.Entry<Long, Path> earlier : RunInputCopies.teacherFolders(parent.dir())
                .headMap(fork.step(), true)
                .entrySet()) {
            FileCopies.link(earlier.getValue(), RunInputCopies.teacherFolder(dir, earlier.getKey()));
        }
        if (fork.step() > 0
                && ledgerEntry.changes().stream()
                        .noneMatch(change -> change.key().equals(FixedRecipeKeys.TEACHER))) {
            return;
        }
        Optional<StoredTeacher> known = StoredTeacher.named(spec, parent.dir());
        if (known.isPresent()) {
            FileCopies.link(known.get().folder(), RunInputCopies.teacherFolder(dir, fork.step() + 1));
            return;
        }
        RunTeacher teacher = new RunTeacher(spec, dir, parent.isConfined(), listener);
        teacher.download();
        TeacherTokens.check(
                        spec,
                        RunTokenizer.candidateFolders(parent.dir()).stream().findFirst())
                .forEach(warning -> listener.warn(warning.text()));
        teacher.store(fork.step() + 1);
        ModelTrust.inheritFromTeacher(spec.teacherPath().get(), dir);
    }

    /** Copies the model's configuration, starting weights, tokenizer and example rows. A hub model stays in the cache. */
    private void copyInputs() throws IOException {
        ModelSource model = parent.spec().model();
        StepFiles.copyTokenizer(parent, dir);
        RunLicence.save(RunLicence.savedCopy(parent.dir()), dir);
        InitialModelCopy.saveConfig(model.spec(), dir);
        Path start = model.init() == null ? null : Path.of(model.init());
        if (parent.dir().resolve(AdaptedModel.INITIAL_MODEL_FOLDER).equals(start)) {
            FileCopies.linkModel(start, dir.resolve(AdaptedModel.INITIAL_MODEL_FOLDER));
            Optional<InitialModelOrigin> origin = InitialModelOrigin.of(start);
            if (origin.isPresent()) {
                origin.get().write(dir);
            }
        } else if (start != null && HubName.ofSnapshot(start).isEmpty()) {
            InitialWeights.copyModel(model, dir);
        }
        if (parent.spec().kind().isFineTuning()) {
            FileCopies.link(parent.dir().resolve(TuningRun.FOLDER), dir.resolve(TuningRun.FOLDER));
            TuningRun.rebindCopiedRows(dir);
        } else {
            FirstArithmetic.write(FirstArithmetic.read(parent.dir()), dir);
        }
    }
}
