package org.steelworks.ops.run.files;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.actor.CheckpointKeeper;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.policy.FlushSchedule;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.RunStorage.History;
import org.steelworks.core.run.RunStorage.Host;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.ops.platform.version.BuildsFile;
import org.steelworks.ops.run.curves.RewardSignal;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.InputRecord;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.UncorrectedSteps;
import org.steelworks.ops.run.start.InitialModelCopy;
import org.steelworks.ops.run.start.RunTokenizer;

/**
 * A run's folder while a coordinator holds its lock. It connects the writers that exist only then, and owns the order in
 * which they open and close. Confined to the {@link RunIoThread}, except for {@link #start}.
 */
final class OpenRun {
    /**
     * What exists before the folder is open.
     *
     * @param lastShardCheck see {@link RunFiles#checkShardsAtEnd}
     */
    record Setup(
            RunFolder folder,
            ShardIntegrityTracker.Setup shards,
            Clock clock,
            LongSupplier nanoTime,
            Duration lockWait,
            FlushSchedule schedule,
            ReplicationBarrier gate,
            RunEvents events,
            Supplier<CheckpointBackup> backup,
            Supplier<CompletionStage<Void>> lastShardCheck) {}

    /** What earlier coordinators have left: the newest valid checkpoint and the audits. */
    record Found(Optional<CheckpointMetadata> checkpoint, AuditRecord audits) {
        long savedStep() {
            return checkpoint.map(CheckpointMetadata::step).orElse(0L);
        }
    }

    final ShardIntegrityTracker shardIntegrity;
    final AuditFile audits;
    final WriteErrors writeErrors;
    final StepCommits commits;
    final RunCheckpoints checkpoints;
    final RunChapters chapters;
    final ReplyRequests replies;

    private final Setup setup;
    private final RunFolder folder;
    private final RunEvents events;
    private final FolderLock lock;
    private final RecordFiles files;
    private final CompletionFiles completions;
    private final RewardWarnings rewardWarnings;

    private OpenRun(Setup setup, FolderLock lock, RecordFiles files, boolean replayOnly) {
        this.setup = setup;
        this.folder = setup.folder();
        this.events = setup.events();
        this.lock = lock;
        this.files = files;
        long lastStep = setup.shards().steps();
        shardIntegrity = new ShardIntegrityTracker(folder, setup.shards(), setup.clock());
        audits = new AuditFile(folder.dir(), lastStep);
        replies = new ReplyRequests(folder, files, setup.gate(), setup.nanoTime());
        completions = new CompletionFiles(folder.dir(), folder.feed().globalBatch());
        rewardWarnings =
                new RewardWarnings(events, new RewardSignal(folder.dir(), lastStep), hasRewards() && !replayOnly);
        writeErrors = new WriteErrors(folder, files, replies, audits);
        commits = new StepCommits(
                files, replies, writeErrors, setup.gate(), setup.schedule(), this::onSynced, this::onRecorded);
        checkpoints = new RunCheckpoints(folder, files, shardIntegrity, audits, events, setup.backup());
        chapters = new RunChapters(folder, files, commits, checkpoints, shardIntegrity, audits);
    }

    /** Locks the folder and opens its ledger, metrics and events. The result must be closed, even if {@link #load} fails. */
    static OpenRun lock(Setup setup, boolean replayOnly) throws IOException {
        RunFolder folder = setup.folder();
        Disk.createFolders(folder.dir());
        Disk.createFolders(folder.checkpoints());
        FolderLock lock = FolderLock.acquire(
                folder.dir(), folder.fence(), setup.lockWait().toNanos());
        try {
            return new OpenRun(
                    setup, lock, RecordFiles.open(folder, lock, setup.clock(), setup.nanoTime()), replayOnly);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** Reads the run's other state, and writes the files that describe the run. */
    Found load() throws IOException {
        events.writeTo(files);
        Optional<CheckpointMetadata> newest = checkpoints.newestWithSameData();
        checkpoints.enter(files.chapter());
        folder.data().begin();
        Found found = new Found(newest, audits.open(lock));
        shardIntegrity.open(lock, files.lastRecordedStep(), found.savedStep());
        new AtomicPublish(new DirectoryStore(folder.dir()))
                .fileIfChanged("", RunFolder.RECIPE, FolderRecipe.text(folder));
        BuildsFile.record(folder.dir(), found.savedStep());
        RunTokenizer.ensureCopied(folder);
        InitialModelCopy.saveConfig(folder.model(), folder.dir());
        return found;
    }

    /** Returns the history that training continues, and warns if an uncorrected release has computed some of it. */
    History resume(Found found) throws IOException {
        Optional<UncorrectedSteps> uncorrected = UncorrectedSteps.of(folder.dir());
        uncorrected
                .flatMap(steps -> steps.warning(chapter(found), folder.model()))
                .ifPresent(warning -> events.add(RunNotice.of(RunNotice.Type.WARNING, 0, "", -1, warning)));
        return new History(
                files.lastRecordedStep(),
                found.savedStep(),
                folder.data().record().place(),
                folder.data().record().hasPending(),
                chapter(found),
                files.validationMissing(),
                requiredRollback(found),
                found.audits(),
                uncorrected.isPresent() && files.lastLedgerStep() > 0);
    }

    /** Returns a history that ends at the newest checkpoint, so that every later step is compared with the ledger. */
    History replay(Found found, Chapter chapter) throws IOException {
        boolean uncorrected = UncorrectedSteps.of(folder.dir()).isPresent();
        long saved = found.savedStep();
        files.replayAfter(saved);
        return new History(saved, saved, DataPlace.NONE, false, chapter, false, null, AuditRecord.EMPTY, uncorrected);
    }

    /** Returns the unfinished rollback that goes furthest back, or null. */
    private @Nullable PendingRollback requiredRollback(Found found) {
        return Stream.of(
                        Stream.ofNullable(shardIntegrity.pendingRollback()),
                        Stream.ofNullable(found.audits().rollback()).map(AuditRecord.Rollback::toPending),
                        rewardChange(found.savedStep()).stream())
                .flatMap(Function.identity())
                .min(Comparator.comparingLong(PendingRollback::lastGoodStep))
                .orElse(null);
    }

    /** A changed reward program ends its chapter, unless the run has no step left to train. */
    private Optional<PendingRollback> rewardChange(long savedStep) {
        InputRecord inputs = InputRecord.read(folder.dir());
        long lastStep = files.lastRecordedStep();
        return Objects.equals(inputs.rewardChangedIn(), files.chapter().number())
                        && Objects.equals(inputs.rewardChangedAfter(), lastStep)
                        && savedStep < setup.shards().steps()
                ? Optional.of(new PendingRollback(lastStep, ReasonCode.REWARD_CHANGED.of(), List.of()))
                : Optional.empty();
    }

    /** Returns the current chapter, with the newest checkpoint's fingerprint if the ledger records none. */
    private Chapter chapter(Found found) {
        Chapter recorded = files.chapter();
        return found.checkpoint()
                .filter(newest -> recorded.fingerprint() == null)
                .map(newest ->
                        new Chapter(recorded.number(), recorded.step(), newest.fingerprint(), recorded.differs()))
                .orElse(recorded);
    }

    /** Connects the writers to the coordinator, and starts the actors that publish checkpoints. Runs on its thread. */
    CheckpointSaves start(Host host, RunIoThread io) {
        writeErrors.reportTo(host);
        CheckpointAnnouncer announcer = new CheckpointAnnouncer(
                folder, setup.shards().steps(), files, shardIntegrity, setup.gate(), events, io, host);
        ActorRef<CheckpointKeeper.SaveResult> answers = host.spawn(announcer.behavior(), "checkpoint-answers");
        ActorRef<CheckpointKeeper.Command> keeper = host.spawn(
                CheckpointKeeper.create(
                        checkpoints.publisher(),
                        step -> awaitPublication(step, io),
                        CheckpointKeeper.TemporaryFolderPolicy.KEEP),
                "checkpoint-keeper");
        return new CheckpointSaves(folder, keeper, answers);
    }

    private CompletionStage<Long> awaitPublication(long step, RunIoThread io) {
        CompletionStage<Long> durable = io.runFor(done -> commits.awaitDurable(step, done));
        return step < setup.shards().steps()
                ? durable
                : durable.thenCompose(reached -> setup.lastShardCheck().get().thenApply(_ -> reached));
    }

    void onNewGeneration(Base base) throws IOException {
        shardIntegrity.onGenerationJournalled();
        if (base.source() != Base.Source.MEMBERS) {
            files.replayAfter(base.step());
        }
    }

    private void onSynced(long lastDurableStep) {
        shardIntegrity.reached(lastDurableStep);
        audits.onDurable(lastDurableStep);
    }

    private void onRecorded(RunProgress progress) {
        events.show(new RunObservation.StepRecorded(folder.run(), progress));
        rewardWarnings.checkSignal(progress.step());
    }

    void recordValidation(long step, double loss) throws IOException {
        Reason result = hasRewards()
                ? ReasonCode.VALIDATION_REWARD.of(String.format(Locale.ROOT, "%.3f", loss))
                : ReasonCode.VALIDATION_LOSS.of(String.format(Locale.ROOT, "%.4f", loss));
        files.addValidation(step, loss);
        events.add(RunNotice.Type.VALIDATED, step, result);
    }

    void recordAnswers(AnsweredPrompt prompt) {
        completions.add(prompt);
        rewardWarnings.report(prompt);
    }

    private boolean hasRewards() {
        return folder.traits().kind().hasRewards();
    }

    /** Returns the owner of the run's data changes. Throws if a newer coordinator owns the folder. */
    RunDataFile ownedData() throws IOException {
        files.requireOwner();
        return folder.data();
    }

    long lastLedgerStep() {
        return files.lastLedgerStep();
    }

    /** Fails all requests that wait. */
    void fail(Throwable cause) {
        replies.fail(cause);
        commits.fail(cause);
    }

    /** Writes what is still only in memory. It precedes {@link #close}, unless an error was fatal. */
    void finish() throws IOException {
        commits.flush();
        completions.close(files.lastDurableStep());
        shardIntegrity.saveProgress();
        if (events.hasRunFailed()) {
            checkpoints.setAsideSuspects();
        }
    }

    /** Closes the files and releases the lock. */
    void close() throws IOException {
        files.close();
    }
}
