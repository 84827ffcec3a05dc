package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.actor.CheckpointKeeper;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.catalog.VerificationCache;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.checkpoint.policy.FlushSchedule;
import org.steelworks.checkpoint.policy.RecoveryRule;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Disk;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.run.RunStorage;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.WorkerTime;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.MixtureChange;
import org.steelworks.ops.platform.machine.GpuReadings;
import org.steelworks.ops.platform.version.BuildsFile;
import org.steelworks.ops.run.curves.RewardSignal;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.UncorrectedSteps;
import org.steelworks.ops.run.start.InitialModelCopy;
import org.steelworks.ops.run.start.RunTokenizer;

/**
 * Manages the files in a run folder: {@code ledger.jsonl}, {@code metrics.jsonl}, {@code events.jsonl},
 * {@code recipe.resolved.yaml}, {@code data.json}, the replies and the checkpoints. A dedicated I/O thread does all
 * blocking work in order, and syncs the ledger and metrics in group commits. Each coordinator has its own instance.
 *
 * <p>A step's duration in the metrics is measured by the member that reported it. See {@link StableStep}.
 */
public final class RunFiles implements RunStorage {
    private static final Logger LOG = LoggerFactory.getLogger(RunFiles.class);
    /** How long to wait for a previous coordinator on this machine to release the folder. */
    public static final Duration LOCK_WAIT = Duration.ofSeconds(15);

    private static final long GROUP_CHECK_MS = 50;
    private static final long SPACE_CHECK_MS = 500;

    private record Waiter(long step, CompletableFuture<Outcome> done) {}

    private record DurabilityWaiter(long step, CompletableFuture<Long> done) {}

    private final RunFolder folder;
    private final Clock clock;
    private final LongSupplier nanoTime;
    private final Consumer<RunObservation> eventListener;
    private final Duration lockWait;
    private final FlushSchedule schedule;
    private final ScheduledExecutorService executor;
    private final CheckpointCatalog catalog;
    private final CheckpointPublisher publisher;
    private final CompletableFuture<Done> closed = new CompletableFuture<>();
    private final CompletableFuture<Done> opened = new CompletableFuture<>();
    private final CompletionFiles completions;
    private CheckpointSaves saves;
    private volatile Host host;
    private volatile CheckpointBackup backup = CheckpointBackup.NONE;
    /** Null unless the run trains on GPUs. */
    private volatile GpuReadings gpus;

    private boolean closing;
    private volatile Supplier<CompletionStage<Void>> beforeClosing = () -> CompletableFuture.completedFuture(null);
    /** The chapter being replayed in replay-only mode, or null. */
    private Chapter replayedChapter;

    // confined to the I/O thread
    private final List<Waiter> waiters = new ArrayList<>();
    private final List<DurabilityWaiter> durabilityWaiters = new ArrayList<>();
    private final VerificationCache checkpointCheckCache = new VerificationCache();
    private final ReplicationBarrier gate;
    private final ShardIntegrityTracker shardIntegrity;
    private final AuditFile audits;
    private final RewardSignal rewardSignal;
    private final long lastStep;
    private boolean runFailed;
    private final Set<String> reportedWarningCodes = new HashSet<>();
    private RecordFiles files;
    private ReplyRequests replies;
    /** Events received before the files were open. */
    private final List<RunNotice> earlyEvents = new ArrayList<>();

    /** The opening steps of the chapters, whose checkpoints a replay needs. Any thread may read this. */
    private volatile List<Long> chapterStarts = List.of();

    private Throwable fatalError;
    private Reason reportedWriteError = Reason.NONE;
    /** Why a chapter or a data change cannot be written, or an empty reason. */
    private Reason spaceError = Reason.NONE;

    private List<WorkerId> members = List.of();
    private long generationBeganMs;
    private long generation;
    private double peakFlops = Double.NaN;

    /**
     * Creates the instance without opening any file.
     *
     * @param nanoTime a monotonic clock in nanoseconds
     * @param eventListener receives the run's events on the I/O thread, and must not block
     * @param lockWait how long to wait for another coordinator to release the folder
     * @param replication the replication state; a step counts as recorded, and a checkpoint as published, only once it is
     *     replicated
     */
    public RunFiles(
            RunFolder folder,
            ShardIntegrityTracker.Setup shardSetup,
            Clock clock,
            LongSupplier nanoTime,
            Consumer<RunObservation> eventListener,
            Duration lockWait,
            Replication replication) {
        this(folder, shardSetup, clock, nanoTime, eventListener, lockWait, replication, FlushSchedule.DEFAULT);
    }

    RunFiles(
            RunFolder folder,
            ShardIntegrityTracker.Setup shardSetup,
            Clock clock,
            LongSupplier nanoTime,
            Consumer<RunObservation> eventListener,
            Duration lockWait,
            Replication replication,
            FlushSchedule schedule) {
        this.folder = folder;
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.eventListener = eventListener;
        this.lockWait = lockWait;
        this.gate = new ReplicationBarrier(replication);
        this.schedule = schedule;
        this.shardIntegrity = new ShardIntegrityTracker(folder, shardSetup, clock);
        this.publisher = new CheckpointPublisher(
                new DirectoryStore(folder.checkpoints()),
                folder.retention().keepNewest(),
                step -> folder.retention().isPermanent(step)
                        || chapterStarts.contains(step)
                        || shardIntegrity.protects(step));
        this.lastStep = shardSetup.steps();
        this.rewardSignal = new RewardSignal(folder.dir(), lastStep);
        this.audits = new AuditFile(folder.dir(), shardSetup.steps());
        publisher.keepForRollback(audits::rollbackSteps);
        this.catalog = publisher.catalog();
        this.completions = new CompletionFiles(folder.dir(), folder.feed().globalBatch());
        this.executor = Executors.newSingleThreadScheduledExecutor(Daemons.named("run-files-" + folder.run()));
    }

    // ---- opening

    /**
     * Switches to replaying an earlier chapter. Call it before {@link #open}. The coordinator then sees a history that
     * ends at the newest checkpoint, so it reports every later step, and each is compared with the ledger.
     */
    public void enableReplayOnly(Chapter chapter) {
        replayedChapter = chapter;
    }

    @Override
    public CompletionStage<History> open() {
        return submit(() -> {
            Disk.createFolders(folder.dir());
            Disk.createFolders(folder.checkpoints());
            FolderLock lock = FolderLock.acquire(folder.dir(), folder.fence(), lockWait.toNanos());
            try {
                files = RecordFiles.open(folder, lock, clock, nanoTime);
            } catch (IOException | RuntimeException e) {
                lock.close();
                throw e;
            }
            replies = new ReplyRequests(folder, files, gate, nanoTime);
            earlyEvents.forEach(files::add);
            earlyEvents.clear();
            CheckpointMetadata newest = newestValid();
            if (newest != null) {
                requireSameData(newest);
            }
            chapterStarts = files.chapterStarts();
            publisher.chapter(files.chapter());
            folder.data().begin();
            AuditRecord audited = audits.open(lock);
            shardIntegrity.open(lock, files.lastRecordedStep(), newest == null ? 0 : newest.step());
            new AtomicPublish(new DirectoryStore(folder.dir()))
                    .fileIfChanged("", RunFolder.RECIPE, FolderRecipe.text(folder));
            BuildsFile.record(folder.dir(), newest == null ? 0 : newest.step());
            RunTokenizer.ensureCopied(folder);
            InitialModelCopy.saveConfig(folder.model(), folder.dir());
            var unused = executor.scheduleWithFixedDelay(
                    () -> run(this::flushWhenDue), GROUP_CHECK_MS, GROUP_CHECK_MS, TimeUnit.MILLISECONDS);
            opened.complete(Done.getInstance());
            Optional<UncorrectedSteps> uncorrected = UncorrectedSteps.of(folder.dir());
            if (replayedChapter != null) {
                long saved = newest == null ? 0 : newest.step();
                files.replayAfter(saved);
                return new History(
                        saved,
                        saved,
                        DataPlace.NONE,
                        false,
                        replayedChapter,
                        false,
                        null,
                        AuditRecord.EMPTY,
                        uncorrected.isPresent());
            }
            uncorrected
                    .flatMap(steps -> steps.warning(chapter(newest), folder.model()))
                    .ifPresent(warning -> add(RunNotice.of(RunNotice.Type.WARNING, 0, "", -1, warning)));
            return new History(
                    files.lastRecordedStep(),
                    newest == null ? 0 : newest.step(),
                    folder.data().record().place(),
                    folder.data().record().hasPending(),
                    chapter(newest),
                    files.validationMissing(),
                    requiredRollback(audited),
                    audited,
                    uncorrected.isPresent() && files.lastLedgerStep() > 0);
        });
    }

    /** Returns the unfinished rollback that goes furthest back, or null. */
    private PendingRollback requiredRollback(AuditRecord audited) {
        return Stream.concat(
                        Stream.ofNullable(shardIntegrity.pendingRollback()),
                        Stream.ofNullable(audited.rollback()).map(AuditRecord.Rollback::toPending))
                .min(Comparator.comparingLong(PendingRollback::lastGoodStep))
                .orElse(null);
    }

    /** Returns the current chapter, with the newest checkpoint's fingerprint if the ledger records none. */
    private Chapter chapter(CheckpointMetadata newest) {
        Chapter recorded = files.chapter();
        return recorded.fingerprint() == null && newest != null
                ? new Chapter(recorded.number(), recorded.step(), newest.fingerprint(), recorded.differs())
                : recorded;
    }

    /**
     * Returns the newest valid checkpoint of this recipe, or null. Reads candidates in full, so that a damaged one is
     * not counted.
     */
    private CheckpointMetadata newestValid() throws IOException {
        return catalog.newest(checkpoint ->
                        checkpoint.manifest().facts().recipeDigest().equals(folder.recipeDigest())
                                && !CheckpointPublisher.isSuperseded(
                                        checkpoint.manifest().facts(), files.chapter())
                                && checkpointCheckCache.verificationError(checkpoint) == null)
                .orElse(null);
    }

    /** Adds the load on the members' GPUs to the metrics of later steps. */
    public void recordLoadFrom(GpuReadings readings) {
        gpus = readings;
    }

    /** Makes the run look in the backup too, whenever it returns to a checkpoint. */
    public void restoreFrom(CheckpointBackup source) {
        backup = source;
    }

    /** Returns the step of the newest valid checkpoint, or 0, after {@link CheckpointBackup#fetchNewer}. */
    private long newestValidStep(long maxStep, boolean backupRequired) throws IOException {
        CheckpointMetadata newest = newestValid();
        long step = newest == null ? 0 : newest.step();
        if (step < Math.min(maxStep, files.lastLedgerStep())
                && backup.fetchNewer(step, maxStep, backupRequired, this::add)) {
            checkpointCheckCache.clear();
            newest = newestValid();
            if (newest != null) {
                requireSameData(newest);
                return newest.step();
            }
        }
        return step;
    }

    /**
     * Checks a checkpoint against {@code data.json}. A lost or altered list of additions would give later steps the
     * wrong samples.
     */
    private void requireSameData(CheckpointMetadata metadata) throws IOException {
        String listed = folder.data().ledger().usedBefore(metadata.nextSample()).toCanonicalJson();
        if (!metadata.dataLedger().equals(listed)) {
            throw new IOException("checkpoint " + metadata.folder() + " in " + folder.checkpoints()
                    + " was trained on other data than " + folder.dir().resolve(RunDataFile.FILE)
                    + " lists for its steps: restore that file as the run left it");
        }
    }

    @Override
    public void start(Host coordinator) {
        host = coordinator;
        ActorRef<CheckpointKeeper.SaveResult> answers = coordinator.spawn(answers(coordinator), "checkpoint-answers");
        ActorRef<CheckpointKeeper.Command> keeper = coordinator.spawn(
                CheckpointKeeper.create(publisher, this::durableThrough, CheckpointKeeper.TemporaryFolderPolicy.KEEP),
                "checkpoint-keeper");
        saves = new CheckpointSaves(folder, keeper, answers);
    }

    private Behavior<CheckpointKeeper.SaveResult> answers(Host host) {
        return Behaviors.receiveMessage(answer -> {
            if (answer instanceof CheckpointKeeper.Published published) {
                LOG.info(
                        "checkpoint {} published, {} bytes; deleted: {}; {}",
                        published.folder(),
                        published.bytes(),
                        published.deleted(),
                        String.join("; ", published.notes()));
                run(() -> shardIntegrity.onCheckpointStored(published.step()));
                host.onCheckpointStored(published.step());
                run(() -> gate.whenReplicated(true, () -> announce(published)));
            } else if (answer instanceof CheckpointKeeper.Failed failed) {
                host.publishFailed(failed.step(), failed.reason());
            }
            return Behaviors.same();
        });
    }

    /** A rollback may have set the checkpoint aside while it was being replicated. */
    private void announce(CheckpointKeeper.Published published) {
        if (published.step() <= files.lastLedgerStep()) {
            reportRepair(published);
            host.published(published.step());
        }
    }

    /** Compares the last checkpoint with the one that a rollback has set aside, if the run had already finished. */
    private void reportRepair(CheckpointKeeper.Published published) {
        String superseded = published.folder() + CheckpointCatalog.QUARANTINE_SUFFIX;
        if (published.step() != lastStep
                || !Files.isDirectory(folder.checkpoints().resolve(superseded))) {
            return;
        }
        try {
            ReasonCode result = weightChecksums(published.folder()).equals(weightChecksums(superseded))
                    ? ReasonCode.WEIGHTS_UNCHANGED
                    : ReasonCode.WEIGHTS_CHANGED;
            add(RunNotice.of(RunNotice.Type.REPAIRED, generation, "", lastStep, result.of(lastStep)));
        } catch (IOException | FormatException e) {
            LOG.warn("run {} cannot compare its weights with {}: {}", folder.run(), superseded, e.getMessage());
        }
    }

    private List<Digest128> weightChecksums(String checkpoint) throws IOException {
        return CheckpointFolder.open(new DirectoryStore(folder.checkpoints()), checkpoint).manifest().buckets().stream()
                .map(bucket -> bucket.checksum(StatePart.WEIGHTS))
                .toList();
    }

    // ---- steps and events

    @Override
    public void onNewGeneration(GenerationPlan plan, Fingerprint fingerprint, double peak) {
        saves.onNewGeneration(plan, fingerprint);
        run(() -> {
            members = plan.generation().members().stream().map(Member::worker).toList();
            generationBeganMs = clock.millis();
            generation = plan.generation().number();
            peakFlops = peak;
            shardIntegrity.onGenerationJournalled();
            if (plan.base().source() != Base.Source.MEMBERS) {
                files.replayAfter(plan.base().step());
            }
        });
    }

    @Override
    public CompletionStage<Outcome> record(List<StableStep> steps) {
        CompletableFuture<Outcome> done = new CompletableFuture<>();
        boolean accepted = run(() -> {
            waiters.add(new Waiter(steps.get(steps.size() - 1).step(), done));
            add(steps);
            flushWhenDue();
        });
        if (!accepted) {
            done.completeExceptionally(new IOException("the files of run " + folder.run() + " are closed"));
        }
        return done;
    }

    private void add(List<StableStep> steps) throws IOException {
        // Drop the cached checkpoint checks here too, because after a failover training may continue without a call to
        // findBase.
        checkpointCheckCache.clear();
        GpuReadings.Load load =
                gpus == null ? GpuReadings.Load.UNKNOWN : gpus.of(members, generationBeganMs, clock.millis());
        for (StableStep step : steps) {
            files.add(new RecordFiles.PendingStep(step, Math.max(1, members.size()), generation, peakFlops, load));
        }
    }

    /**
     * Stores added shards as a pending change. The caller must notify the coordinator, which schedules the step at
     * which they take effect.
     *
     * @return a future that fails if the shards are rejected or the write fails; the run then continues without them
     */
    public CompletionStage<Done> addData(Addition addition) {
        return opened.thenCompose(done -> submitReplicated(() -> {
            files.requireOwner();
            folder.data().add(addition);
            return done;
        }));
    }

    /**
     * Stores new mixture weights as a pending change, like {@link #addData}.
     *
     * @param weights the weights by dataset index; omitted datasets keep their latest weights
     * @return a future that fails if the weights are rejected or the write fails; the run then keeps its weights
     */
    public CompletionStage<MixtureChange> changeMixture(Map<Integer, Double> weights) {
        return opened.thenCompose(done -> submitReplicated(() -> {
            files.requireOwner();
            return folder.data().changeMixture(weights);
        }));
    }

    public boolean hasOpened() {
        return opened.isDone();
    }

    /** An operation on the run's shard integrity state. */
    public interface ShardWork<T> {
        T apply(ShardIntegrityTracker shardIntegrity) throws IOException;
    }

    /** Runs the operation on the I/O thread, once the files are open. */
    public <T> CompletionStage<T> withShards(ShardWork<T> work) {
        return opened.thenCompose(done -> submit(() -> work.apply(shardIntegrity)));
    }

    @Override
    public CompletionStage<DataChangeSummary> scheduleDataChanges(DataPlace place) {
        return submitReplicated(() -> {
            files.requireOwner();
            return folder.data().schedulePending(place, files.lastLedgerStep());
        });
    }

    @Override
    public void confirm(long step) {
        run(() -> {
            files.confirm(step);
            flushNow();
        });
    }

    @Override
    public void recordValidation(long step, double loss) {
        Reason result = hasRewards()
                ? ReasonCode.VALIDATION_REWARD.of(String.format(Locale.ROOT, "%.3f", loss))
                : ReasonCode.VALIDATION_LOSS.of(String.format(Locale.ROOT, "%.4f", loss));
        run(() -> {
            files.addValidation(step, loss);
            add(RunNotice.of(RunNotice.Type.VALIDATED, generation, "", step, result));
        });
    }

    @Override
    public void flush() {
        run(this::flushNow);
    }

    @Override
    public void event(RunNotice notice) {
        if (replayedChapter == null || !notice.cause().is(ReasonCode.COMPLETED)) {
            run(() -> add(notice));
        }
    }

    @Override
    public void showTimes(List<WorkerTime> times) {
        run(() -> eventListener.accept(new RunObservation.WorkersTimed(folder.run(), times)));
    }

    @Override
    public void storeAudits(AuditRecord record) {
        if (replayedChapter == null) {
            run(() -> audits.store(record));
        }
    }

    private void add(RunNotice notice) {
        runFailed |= notice.type() == RunNotice.Type.FAILED;
        eventListener.accept(new RunObservation.EventLogged(folder.run(), clock.instant(), notice));
        if (files == null) {
            earlyEvents.add(notice);
        } else {
            files.add(notice);
        }
    }

    private CompletionStage<Long> durableThrough(long step) {
        CompletableFuture<Long> done = new CompletableFuture<>();
        boolean accepted = run(() -> {
            durabilityWaiters.add(new DurabilityWaiter(step, done));
            flushNow();
        });
        if (!accepted) {
            done.completeExceptionally(new IOException("the files of run " + folder.run() + " are closed"));
        }
        return done;
    }

    private void flushWhenDue() throws IOException {
        gate.poll();
        replies.writeQueued();
        reportWriteError();
        if (files.mismatch() != null || files.due(schedule).due()) {
            flushNow();
        }
    }

    private void flushNow() throws IOException {
        files.flush();
        shardIntegrity.reached(files.lastDurableStep());
        audits.onDurable(files.lastDurableStep());
        reportWriteError();
        Outcome last = null;
        for (Iterator<Waiter> iterator = waiters.iterator(); iterator.hasNext(); ) {
            Waiter waiter = iterator.next();
            Outcome outcome = files.outcome(waiter.step());
            if (outcome != null) {
                iterator.remove();
                Outcome explained = replies.explain(outcome);
                gate.whenReplicated(false, () -> waiter.done().complete(explained));
                last = outcome;
            }
        }
        if (last instanceof Durable durable) {
            eventListener.accept(new RunObservation.StepRecorded(folder.run(), durable.progress()));
            checkRewardSignal(durable.progress().step());
        }
        for (Iterator<DurabilityWaiter> iterator = durabilityWaiters.iterator(); iterator.hasNext(); ) {
            DurabilityWaiter gate = iterator.next();
            if (files.vouchesFor(gate.step())) {
                iterator.remove();
                gate.done().complete(files.lastDurableStep());
            }
        }
    }

    /** Nothing follows the event of a failure, because the last event tells readers that the run has ended. */
    private void checkRewardSignal(long step) {
        if (hasRewards() && replayedChapter == null && !runFailed) {
            Reason warning = rewardSignal.dueWarning(step);
            if (!warning.isEmpty()) {
                add(RunNotice.of(RunNotice.Type.WARNING, generation, "", step, warning));
            }
        }
    }

    private boolean hasRewards() {
        return folder.traits().kind().hasRewards();
    }

    private void reportWriteError() {
        Reason error = Stream.of(files.writeError(), replies.writeError(), spaceError)
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse(Reason.NONE);
        if (host != null && !error.equals(reportedWriteError)) {
            reportedWriteError = error;
            host.onStorageBlocked(reportedWriteError);
        }
    }

    // ---- checkpoints

    @Override
    public CompletionStage<FoundBase> findBase(Chapter chapter) {
        return submit(() -> {
            newestValidStep(Long.MAX_VALUE, false);
            CheckpointCatalog.Recovery recovery = catalog.recover(
                    RecoveryRule.Requirements.of(folder.recipeDigest(), chapter), Long.MAX_VALUE, checkpointCheckCache);
            checkpointCheckCache.clear();
            CheckpointFolder checkpoint = recovery.checkpoint();
            if (checkpoint == null) {
                return new FoundBase(recovery.lost() ? null : Base.initial(), recovery.reason());
            }
            CheckpointMetadata metadata = checkpoint.manifest().facts();
            return new FoundBase(
                    Base.checkpoint(metadata.step(), metadata.appliedSteps(), metadata.folder()), recovery.reason());
        });
    }

    @Override
    public CompletionStage<Chapter> beginChapter(Chapter current, Fingerprint fingerprint) {
        return submitReplicated(() -> {
            endChapter();
            long step = newestValidStep(Long.MAX_VALUE, true);
            catalog.quarantineAfter(step);
            return begin(current.next(step, fingerprint));
        });
    }

    @Override
    public CompletionStage<Chapter> rollBack(Chapter current, long trustedStep, String reason) {
        CompletionStage<Void> settled = saves == null ? CompletableFuture.completedFuture(null) : saves.settle();
        return settled.thenCompose(done -> supersedeAfter(current, trustedStep, reason));
    }

    @Override
    public CompletionStage<Done> awaitSpace() {
        CompletableFuture<Done> writable = new CompletableFuture<>();
        checkSpace(writable);
        return writable;
    }

    private void checkSpace(CompletableFuture<Done> writable) {
        var unused = submit(this::hasSpace).whenComplete((hasSpace, failure) -> {
            if (failure != null) {
                writable.completeExceptionally(failure);
            } else if (hasSpace) {
                writable.complete(Done.getInstance());
            } else {
                CompletableFuture.delayedExecutor(SPACE_CHECK_MS, TimeUnit.MILLISECONDS)
                        .execute(() -> checkSpace(writable));
            }
        });
    }

    private boolean hasSpace() throws IOException {
        files.requireOwner();
        try {
            audits.write();
            SpaceProbe.check(folder.dir());
            spaceError = Reason.NONE;
        } catch (IOException e) {
            spaceError = ReasonCode.FILES_REFUSED.of(e.getMessage());
        }
        reportWriteError();
        return spaceError.isEmpty();
    }

    private CompletionStage<Chapter> supersedeAfter(Chapter current, long trustedStep, String reason) {
        return submitReplicated(() -> {
            endChapter();
            audits.write();
            if (replayedChapter != null) {
                catalog.quarantineAfter(Math.max(trustedStep, replayedChapter.step()));
                throw new IOException("the replay starts again from a checkpoint: " + reason);
            }
            long maxStep = Math.max(trustedStep, folder.retention().forkStep());
            List<String> quarantined = new ArrayList<>(catalog.quarantineAfter(maxStep));
            long step = newestValidStep(maxStep, false);
            quarantined.addAll(0, catalog.quarantineAfter(step));
            String fullReason =
                    quarantined.isEmpty() ? reason : reason + "; set aside: " + String.join(", ", quarantined);

            return begin(new Chapter(current.number() + 1, step, current.fingerprint(), fullReason));
        });
    }

    /**
     * Flushes and notifies the waiters for durable steps before the next chapter begins. Waits for other steps are
     * abandoned.
     */
    private void endChapter() throws IOException {
        files.requireOwner();
        setAsideSuspectCheckpoints();
        flushNow();
        waiters.clear();
        durabilityWaiters.forEach(gate ->
                gate.done().completeExceptionally(new IOException("a new chapter began before step " + gate.step())));
        durabilityWaiters.clear();
    }

    /**
     * Quarantines checkpoints that may have been trained on a corrupt shard, so that resumes, forks and exports cannot
     * use them.
     */
    private void setAsideSuspectCheckpoints() throws IOException {
        PendingRollback rollback = shardIntegrity.pendingRollback();
        if (rollback != null) {
            files.requireOwner();
            List<String> quarantined = catalog.quarantineAfter(
                    Math.max(rollback.lastGoodStep(), folder.retention().forkStep()));
            LOG.info("run {}: {}; checkpoints set aside: {}", folder.run(), rollback.reason(), quarantined);
        }
    }

    private Chapter begin(Chapter next) throws IOException {
        files.beginChapter(next);
        shardIntegrity.onChapterStarted(next.step());
        chapterStarts = files.chapterStarts();
        publisher.chapter(next);
        return next;
    }

    @Override
    public void part(WorkerProtocol.PartReport part, boolean timed) {
        saves.part(part, timed);
    }

    @Override
    public void abandonSave(long step) {
        saves.abandon(step, "the coordinator abandoned it");
    }

    @Override
    public void recordAnswers(AnsweredPrompt prompt) {
        if (replayedChapter == null) {
            run(() -> {
                completions.add(prompt);
                reportWarnings(prompt);
            });
        }
    }

    @Override
    public boolean isReplicated() {
        return gate.hasReplicas();
    }

    @Override
    public CompletionStage<Replies> readReplies(ReplyKey key) {
        return submit(() -> replies.read(key)).thenCompose(read -> read);
    }

    @Override
    public CompletionStage<Replies> appendReply(ReplyKey key, ReplyEntry entry) {
        return submit(() -> {
                    CompletionStage<Replies> appended = replies.append(key, entry);
                    reportWriteError();
                    return appended;
                })
                .thenCompose(appended -> appended);
    }

    /** Every prompt repeats its worker's warnings, and workers may quote different errors for one cause. */
    private void reportWarnings(AnsweredPrompt prompt) {
        for (Reason warning : prompt.warning().items()) {
            if (!runFailed && reportedWarningCodes.add(warning.code())) {
                add(RunNotice.of(RunNotice.Type.WARNING, generation, "", prompt.step(), warning));
            }
        }
    }

    // ---- closing

    /**
     * Ties a background task to the open files. {@code start} runs once they are open. {@link #close} calls
     * {@code finish} and waits for its result, so the task can record events until then.
     */
    public void whileOpen(Runnable start, Supplier<CompletionStage<Void>> finish) {
        beforeClosing = finish;
        var unused = opened.thenRun(start);
    }

    @Override
    public CompletionStage<Done> close() {
        if (!closing) {
            closing = true;
            var unused = beforeClosing.get().whenComplete((done, failure) -> {
                executor.execute(this::closeFiles);
                executor.shutdown();
            });
        }
        return closed;
    }

    private void closeFiles() {
        try {
            if (files != null) {
                if (fatalError == null) {
                    flushNow();
                    completions.close(files.lastDurableStep());
                    shardIntegrity.saveProgress();
                    if (runFailed) {
                        setAsideSuspectCheckpoints();
                    }
                }
                files.close();
            }
            fail(new IOException("the files of run " + folder.run() + " were closed"));
            opened.completeExceptionally(new IOException("the files of run " + folder.run() + " were closed"));
            closed.complete(Done.getInstance());
        } catch (IOException | RuntimeException e) {
            fail(e);
            opened.completeExceptionally(e);
            closed.completeExceptionally(e);
        }
    }

    // ---- the I/O thread

    private interface Work {
        void run() throws IOException;
    }

    /**
     * Runs work on the I/O thread. A failure there fails all current and later waiters. Returns false after closing.
     */
    private boolean run(Work work) {
        try {
            executor.execute(() -> guarded(work));
            return true;
        } catch (RejectedExecutionException closedAlready) {
            return false;
        }
    }

    private void guarded(Work work) {
        if (fatalError == null) {
            try {
                work.run();
            } catch (IOException | RuntimeException e) {
                LOG.error("the files of run {} failed: {}", folder.run(), e.toString(), e);
                fatalError = e;
            }
        }
        if (fatalError != null) {
            fail(fatalError);
        }
    }

    private void fail(Throwable cause) {
        if (replies != null) {
            replies.fail(cause);
        }
        waiters.forEach(waiter -> waiter.done().completeExceptionally(cause));
        durabilityWaiters.forEach(gate -> gate.done().completeExceptionally(cause));
        waiters.clear();
        durabilityWaiters.clear();
    }

    /**
     * Runs work on the I/O thread, and completes once its changes are replicated, so that they survive the loss of this
     * machine.
     */
    private <T> CompletionStage<T> submitReplicated(Callable<T> work) {
        return submit(work).thenCompose(result -> {
            CompletableFuture<T> copied = new CompletableFuture<>();
            if (!run(() -> gate.whenReplicated(false, () -> copied.complete(result)))) {
                copied.complete(result);
            }
            return copied;
        });
    }

    private <T> CompletionStage<T> submit(Callable<T> work) {
        CompletableFuture<T> done = new CompletableFuture<>();
        try {
            executor.execute(() -> {
                try {
                    done.complete(work.call());
                } catch (Exception e) {
                    done.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            done.completeExceptionally(new IOException("the files of run " + folder.run() + " are closed", e));
        }
        return done;
    }
}
