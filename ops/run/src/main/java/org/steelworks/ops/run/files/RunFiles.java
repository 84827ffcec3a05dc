package org.steelworks.ops.run.files;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.steelworks.checkpoint.policy.FlushSchedule;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.run.RunStorage;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.WorkerTime;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.MixtureChange;
import org.steelworks.ops.platform.machine.GpuReadings;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * A coordinator's storage in a run folder. It moves each call to the {@link RunIoThread}, where a part of the
 * {@link OpenRun} does the work, so the files change in the order of the calls. Each coordinator has its own instance.
 *
 * <p>It owns only the life cycle. Events and settings are accepted before {@link #open}. Data changes and shard work wait
 * until the folder is open. {@link #close} fails every request that still waits for the disk.
 */
public final class RunFiles implements RunStorage {
    /** How long to wait for a previous coordinator on this machine to release the folder. */
    public static final Duration LOCK_WAIT = Duration.ofSeconds(15);

    private static final long GROUP_CHECK_MS = 50;
    private static final long SPACE_CHECK_MS = 500;

    private final RunFolder folder;
    private final RunIoThread io;
    private final ReplicationBarrier gate;
    private final CurrentGeneration generation;
    private final RunEvents events;
    private final OpenRun.Setup setup;
    private final CompletableFuture<Done> opened = new CompletableFuture<>();
    private final CompletableFuture<Done> closed = new CompletableFuture<>();
    private volatile CheckpointBackup backup = CheckpointBackup.NONE;
    private volatile Supplier<CompletionStage<Void>> beforeClosing = () -> CompletableFuture.completedFuture(null);
    private volatile Supplier<CompletionStage<Void>> lastShardCheck = () -> CompletableFuture.completedFuture(null);
    /** Present in replay-only mode, which stores no audits, answers or completion event. */
    private Optional<Chapter> replayedChapter = Optional.empty();

    /** Null until {@link #open} has locked the folder. */
    private volatile OpenRun openRun;
    /** Null until {@link #start}. */
    private CheckpointSaves saves;

    private boolean closing;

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
        this.io = new RunIoThread(folder, this::failWaiters);
        this.gate = new ReplicationBarrier(replication);
        this.generation = new CurrentGeneration(clock);
        this.events = new RunEvents(folder, clock, generation, eventListener);
        this.setup = new OpenRun.Setup(
                folder,
                shardSetup,
                clock,
                nanoTime,
                lockWait,
                schedule,
                gate,
                events,
                () -> backup,
                () -> lastShardCheck.get());
    }

    // ---- opening

    /**
     * Switches to replaying an earlier chapter. Call it before {@link #open}. The coordinator then sees a history that
     * ends at the newest checkpoint, so it reports every later step, and each is compared with the ledger.
     */
    public void enableReplayOnly(Chapter chapter) {
        replayedChapter = Optional.of(chapter);
    }

    /** Adds the load on the members' GPUs to the metrics of later steps. */
    public void recordLoadFrom(GpuReadings readings) {
        generation.recordLoadFrom(readings);
    }

    /** Makes the run look in the backup too, whenever it returns to a checkpoint. */
    public void restoreFrom(CheckpointBackup source) {
        backup = source;
    }

    /**
     * Delays the publication of the last checkpoint until this check of the shards has ended. So no crash can skip the
     * check, and the checkpoints for a rollback still exist.
     */
    public void checkShardsAtEnd(Supplier<CompletionStage<Void>> check) {
        lastShardCheck = check;
    }

    @Override
    public CompletionStage<History> open() {
        return io.submit(() -> {
            openRun = OpenRun.lock(setup, replayedChapter.isPresent());
            OpenRun.Found found = openRun.load();
            io.runEvery(GROUP_CHECK_MS, openRun.commits::flushWhenDue);
            opened.complete(Done.getInstance());
            return replayedChapter.isPresent() ? openRun.replay(found, replayedChapter.get()) : openRun.resume(found);
        });
    }

    public boolean hasOpened() {
        return opened.isDone();
    }

    @Override
    public void start(Host coordinator) {
        saves = openRun.start(coordinator, io);
    }

    // ---- steps and events

    @Override
    public void onNewGeneration(GenerationPlan plan, Fingerprint fingerprint, double peak) {
        saves.onNewGeneration(plan, fingerprint);
        io.run(() -> {
            generation.begin(plan, peak);
            openRun.onNewGeneration(plan.base());
        });
    }

    @Override
    public CompletionStage<Outcome> record(List<StableStep> steps) {
        return io.runFor(done -> {
            // After a failover, training may continue without a call to findBase, which forgets them too.
            openRun.checkpoints.forgetVerifications();
            openRun.commits.record(generation.describe(steps), done);
        });
    }

    @Override
    public void confirm(long step) {
        io.run(() -> openRun.commits.confirm(step));
    }

    @Override
    public void recordValidation(long step, double loss) {
        io.run(() -> openRun.recordValidation(step, loss));
    }

    @Override
    public void flush() {
        io.run(() -> openRun.commits.flush());
    }

    @Override
    public CompletionStage<Done> awaitSpace() {
        return io.submitUntilTrue(SPACE_CHECK_MS, () -> openRun.writeErrors.hasSpace());
    }

    @Override
    public void event(RunNotice notice) {
        if (replayedChapter.isEmpty() || !notice.cause().is(ReasonCode.COMPLETED)) {
            io.run(() -> events.add(notice));
        }
    }

    @Override
    public void showTimes(List<WorkerTime> times) {
        io.run(() -> events.show(new RunObservation.WorkersTimed(folder.run(), times)));
    }

    @Override
    public void storeAudits(AuditRecord record) {
        if (replayedChapter.isEmpty()) {
            io.run(() -> openRun.audits.store(record));
        }
    }

    // ---- data

    /**
     * Stores added shards as a pending change. The caller must notify the coordinator, which schedules the step at
     * which they take effect.
     *
     * @return a future that fails if the shards are rejected or the write fails; the run then continues without them
     */
    public CompletionStage<Done> addData(Addition addition) {
        return opened.thenCompose(done -> submitReplicated(() -> {
            openRun.ownedData().add(addition);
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
        return opened.thenCompose(
                done -> submitReplicated(() -> openRun.ownedData().changeMixture(weights)));
    }

    @Override
    public CompletionStage<DataChangeSummary> scheduleDataChanges(DataPlace place) {
        return submitReplicated(() -> openRun.ownedData().schedulePending(place, openRun.lastLedgerStep()));
    }

    /** An operation on the run's shard integrity state. */
    public interface ShardWork<T> {
        T apply(ShardIntegrityTracker shardIntegrity) throws IOException;
    }

    /** Runs the operation on the I/O thread, once the files are open. */
    public <T> CompletionStage<T> withShards(ShardWork<T> work) {
        return opened.thenCompose(done -> io.submit(() -> work.apply(openRun.shardIntegrity)));
    }

    // ---- checkpoints and chapters

    @Override
    public void part(WorkerProtocol.PartReport part, boolean timed) {
        saves.part(part, timed);
    }

    @Override
    public void abandonSave(long step) {
        saves.abandon(step, "the coordinator abandoned it");
    }

    @Override
    public CompletionStage<FoundBase> findBase(Chapter chapter) {
        return io.submit(() -> openRun.checkpoints.findBase(chapter));
    }

    @Override
    public CompletionStage<Chapter> beginChapter(Chapter current, Fingerprint fingerprint) {
        return submitReplicated(() -> openRun.chapters.beginNext(current, fingerprint));
    }

    @Override
    public CompletionStage<Chapter> rollBack(Chapter current, long trustedStep, String reason) {
        CompletionStage<Void> settled = saves == null ? CompletableFuture.completedFuture(null) : saves.settle();
        return settled.thenCompose(done ->
                submitReplicated(() -> openRun.chapters.rollBack(current, trustedStep, reason, replayedChapter)));
    }

    // ---- answers and replies

    @Override
    public void recordAnswers(AnsweredPrompt prompt) {
        if (replayedChapter.isEmpty()) {
            io.run(() -> openRun.recordAnswers(prompt));
        }
    }

    @Override
    public boolean isReplicated() {
        return gate.hasReplicas();
    }

    @Override
    public CompletionStage<Replies> readReplies(ReplyKey key) {
        return io.submit(() -> openRun.replies.read(key)).thenCompose(read -> read);
    }

    @Override
    public CompletionStage<Replies> appendReply(ReplyKey key, ReplyEntry entry) {
        return io.submit(() -> {
                    CompletionStage<Replies> appended = openRun.replies.append(key, entry);
                    openRun.writeErrors.report();
                    return appended;
                })
                .thenCompose(appended -> appended);
    }

    /**
     * Runs work on the I/O thread, and completes once its changes are replicated, so that they survive the loss of this
     * machine.
     */
    private <T> CompletionStage<T> submitReplicated(Callable<T> work) {
        return io.submit(work).thenCompose(result -> {
            CompletableFuture<T> copied = new CompletableFuture<>();
            if (!io.run(
                    () -> gate.whenReplicated(false, () -> copied.complete(result)), copied::completeExceptionally)) {
                copied.complete(result);
            }
            return copied;
        });
    }

    // ---- closing

    /**
     * Ties a background task to the open files. {@code start} runs once they are open. {@link #close} calls
     * {@code finish} and waits for its result, so the task can record events until then.
     */
    public void whileOpen(Runnable start, Supplier<CompletionStage<Void>> finish) {
        beforeClosing = finish;
        var _ = opened.thenRun(start);
    }

    @Override
    public CompletionStage<Done> close() {
        if (!closing) {
            closing = true;
            var _ = beforeClosing.get().whenComplete((done, failure) -> io.shutDown(this::closeFiles));
        }
        return closed;
    }

    private void closeFiles() {
        try {
            if (openRun != null) {
                if (!io.hasFailed()) {
                    openRun.finish();
                }
                openRun.close();
            }
            failWaiters(new IOException("the files of run " + folder.run() + " were closed"));
            opened.completeExceptionally(new IOException("the files of run " + folder.run() + " were closed"));
            closed.complete(Done.getInstance());
        } catch (IOException | RuntimeException e) {
            failWaiters(e);
            opened.completeExceptionally(e);
            closed.completeExceptionally(e);
        }
    }

    private void failWaiters(Throwable cause) {
        if (openRun != null) {
            openRun.fail(cause);
        }
    }
}
