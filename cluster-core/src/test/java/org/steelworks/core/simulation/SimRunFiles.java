package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.RunStorage;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.WorkerTime;
import org.steelworks.core.simulation.SimDurations.Operation;

/** One coordinator's access to the folder of a {@link SimJob}. Like the real files, it does its work in order. */
public final class SimRunFiles implements RunStorage {
    private static final Reason NO_SPACE = Reason.plain("no space left");

    private record Waiter(long step, CompletableFuture<Outcome> done) {}

    private record PendingSave(long step, boolean timed, Map<Integer, long[]> buckets) {}

    private final SimWorld world;
    private final SimJob job;
    private final SimRunFiles previous;
    private final long process;
    private final Deque<Decision> queued = new ArrayDeque<>();
    private final List<Waiter> waiters = new ArrayList<>();
    private final CompletableFuture<Done> closed = new CompletableFuture<>();

    private Host host;
    private GenerationPlan plan;
    private Fingerprint fingerprint;
    /** The checkpoint that is being collected or published, or null. */
    private PendingSave save;
    /** An audit record that waits for disk space, or null. */
    private AuditRecord unwrittenAudits;

    private long busyUntilNs;
    /** The last step that was written or compared. During a replay it is below the ledger's end. */
    private long writtenStep;

    private long durableStep;
    private boolean open;
    private boolean closing;
    private boolean abandoned;
    private boolean blocked;
    private boolean flushDue;
    private boolean replayDiffers;
    private boolean hasWritten;
    private int queuedBeforeReplay;

    SimRunFiles(SimWorld world, SimJob job) {
        this.world = world;
        this.job = job;
        this.previous = job.files;
        this.process = world.control.process();
        job.files = this;
    }

    public boolean isOpen() {
        return open && !closing;
    }

    /** Whether the coordinator's actor has ended. */
    public boolean isAbandoned() {
        return abandoned;
    }

    /** Whether the run has ended, and its final upload hangs. It still holds its folder, and takes no more verdicts. */
    public boolean awaitsItsMirror() {
        return closing && holdsFolder() && job.mirrored && world.isMirrorHanging();
    }

    boolean holdsFolder() {
        return isCurrent() && !closed.isDone();
    }

    private boolean isCurrent() {
        return world.control.process() == process;
    }

    private void later(long delayNs, Runnable work) {
        world.schedule(delayNs, () -> {
            if (holdsFolder()) {
                work.run();
            }
        });
    }

    private void inOrder(long durationNs, Runnable work) {
        busyUntilNs = Math.max(busyUntilNs, world.now()) + durationNs;
        later(busyUntilNs - world.now(), work);
    }

    /** The process may end after the write, and before its caller has the result. */
    private <T> CompletionStage<T> write(Supplier<T> work) {
        CompletableFuture<T> done = new CompletableFuture<>();
        inOrder(world.random.nextInt(30) * MS, () -> {
            if (world.diskFull) {
                done.completeExceptionally(new IOException(NO_SPACE.english()));
            } else {
                T result = work.get();
                later(world.random.nextInt(30) * MS, () -> done.complete(result));
            }
        });
        return done;
    }

    private void when(BooleanSupplier condition, long intervalNs, Runnable work) {
        if (condition.getAsBoolean()) {
            work.run();
        } else {
            later(world.tickNs(intervalNs), () -> when(condition, intervalNs, work));
        }
    }

    @Override
    public CompletionStage<History> open() {
        CompletableFuture<History> done = new CompletableFuture<>();
        inOrder(
                MS,
                () -> when(() -> previous == null || !previous.holdsFolder(), 20 * MS, () -> {
                    open = true;
                    job.devices.onFolderOpened();
                    job.mayHaveLostReplies = isReplicated();
                    rewindTo(job.ledger.size());
                    done.complete(job.history());
                }));
        return done;
    }

    @Override
    public void start(Host coordinator) {
        host = coordinator;
    }

    private void rewindTo(long step) {
        writtenStep = step;
        durableStep = step;
    }

    @Override
    public void onNewGeneration(GenerationPlan next, Fingerprint nextFingerprint, double peakFlops) {
        if (!isCurrent()) {
            return;
        }
        if (plan != null && plan.savesSince() != next.savesSince()) {
            save = null;
        }
        plan = next;
        fingerprint = nextFingerprint;
        job.onGeneration(next);
        if (next.base().source() != Base.Source.MEMBERS) {
            inOrder(0, () -> {
                rewindTo(next.base().step());
                queuedBeforeReplay = queued.size();
                hasWritten &= queued.isEmpty();
            });
        }
    }

    // ---- steps

    @Override
    public CompletionStage<Outcome> record(List<StableStep> steps) {
        CompletableFuture<Outcome> done = new CompletableFuture<>();
        if (isCurrent()) {
            job.lastAcceptedStep = steps.get(steps.size() - 1).step();
        }
        inOrder(0, () -> {
            steps.forEach(step -> world.observe(each -> each.onStep(job, step)));
            steps.forEach(step -> queued.add(step.decision()));
            waiters.add(new Waiter(steps.get(steps.size() - 1).step(), done));
            writeQueued();
            flushLater(world.durations.of(Operation.RECORD));
        });
        return done;
    }

    private void writeQueued() {
        while (!replayDiffers
                && !queued.isEmpty()
                && !(world.diskFull && queued.peek().step() > job.ledger.size())) {
            Decision decision = queued.poll();
            replayDiffers = !job.record(decision);
            writtenStep = replayDiffers ? writtenStep : decision.step();
            hasWritten |= !replayDiffers && queuedBeforeReplay == 0;
            queuedBeforeReplay = Math.max(0, queuedBeforeReplay - 1);
        }
        if (unwrittenAudits != null && !world.diskFull && !job.auditsUnwritable) {
            job.audits = unwrittenAudits;
            unwrittenAudits = null;
        }
        setBlocked(world.diskFull && (blocked || (!queued.isEmpty() && !replayDiffers)));
    }

    private void setBlocked(boolean next) {
        if (next != blocked) {
            blocked = next;
            host.onStorageBlocked(blocked ? NO_SPACE : Reason.NONE);
        }
    }

    private void flushLater(long delayNs) {
        if (!flushDue) {
            flushDue = true;
            later(delayNs, () -> {
                flushDue = false;
                flushNow();
            });
        }
    }

    private void flushNow() {
        writeQueued();
        job.syncedSteps = job.ledger.size();
        durableStep = writtenStep;
        waiters.removeIf(waiter -> {
            if (replayDiffers) {
                return waiter.done().complete(new ReplayMismatch("a replayed step differs"));
            }
            return durableStep >= waiter.step() && waiter.done().complete(new Durable(progress()));
        });
        if (blocked || unwrittenAudits != null) {
            flushLater(world.tickNs(50 * MS));
        }
    }

    private RunProgress progress() {
        return new RunProgress(
                durableStep,
                1,
                1,
                1,
                1,
                plan == null ? 1 : plan.generation().members().size(),
                plan == null ? 0 : plan.generation().number(),
                null);
    }

    @Override
    public void flush() {
        inOrder(0, this::flushNow);
    }

    @Override
    public void confirm(long step) {
        inOrder(0, () -> {
            hasWritten = true;
            rewindTo(Math.min(step, job.ledger.size()));
        });
    }

    @Override
    public void recordValidation(long step, double loss) {
        inOrder(0, () -> {
            boolean isQueued = queued.stream().anyMatch(decision -> decision.step() == step);
            world.observe(each -> each.onLateValidation(job, step, loss, isQueued));
            world.count(Situation.LATE_VALIDATION);
            List<Decision> decisions = List.copyOf(queued);
            queued.clear();
            decisions.forEach(
                    decision -> queued.add(decision.step() == step ? decision.withValidationLoss(loss) : decision));
            if (step == job.ledger.size()) {
                job.ledger.set((int) step - 1, job.ledger.get((int) step - 1).withValidationLoss(loss));
            }
        });
    }

    @Override
    public void storeAudits(AuditRecord record) {
        if (holdsFolder()) {
            job.devices.onRecord(record);
        }
        inOrder(0, () -> {
            unwrittenAudits = record;
            flushNow();
        });
    }

    @Override
    public void event(RunNotice notice) {
        if (holdsFolder()) {
            job.onEvent(notice);
        }
    }

    @Override
    public void showTimes(List<WorkerTime> times) {}

    @Override
    public void recordAnswers(AnsweredPrompt prompt) {}

    @Override
    public CompletionStage<Replies> readReplies(ReplyKey key) {
        CompletableFuture<Replies> done = new CompletableFuture<>();
        later(MS, () -> answerWhenDurable(key, done));
        return done;
    }

    private void answerWhenDurable(ReplyKey key, CompletableFuture<Replies> done) {
        job.environment.store.sync();
        done.complete(
                key.step() >= job.environment.damagedFromStep
                        ? new UnusableReplies(SimEnvironment.DAMAGE)
                        : new ReplyEntries(job.environment.store.durable(key)));
    }

    @Override
    public boolean isReplicated() {
        return job.environment != null && job.environment.isReplicated;
    }

    /** Reads overtake an append that waits for the disk, which lets the entries of two generations race. */
    @Override
    public CompletionStage<Replies> appendReply(ReplyKey key, ReplyEntry entry) {
        CompletableFuture<Replies> done = new CompletableFuture<>();
        SplittableRandom random = job.environment.random;
        long delayNs = !world.faultsEnded() && random.nextInt(10) == 0 ? random.nextInt(1500) * MS : MS;
        later(
                delayNs,
                () -> when(() -> !world.diskFull, 500 * MS, () -> {
                    job.environment.store.write(key, entry);
                    later(random.nextInt(20) * MS, () -> answerWhenDurable(key, done));
                }));
        return done;
    }

    // ---- data changes and chapters

    @Override
    public CompletionStage<Done> awaitSpace() {
        CompletableFuture<Done> done = new CompletableFuture<>();
        inOrder(0, () -> {
            setBlocked(world.diskFull);
            flushNow();
            when(() -> !world.diskFull, 500 * MS, () -> done.complete(Done.getInstance()));
        });
        return done;
    }

    @Override
    public CompletionStage<DataChangeSummary> scheduleDataChanges(DataPlace changePoint) {
        return write(() -> {
            job.commitDataChanges(changePoint);
            return new DataChangeSummary("shards", "");
        });
    }

    @Override
    public CompletionStage<FoundBase> findBase(Chapter chapter) {
        if (isCurrent()) {
            world.observe(each -> each.onFallback(job));
        }
        CompletableFuture<FoundBase> done = new CompletableFuture<>();
        later(
                world.durations.of(Operation.FIND_BASE),
                () -> done.complete(new FoundBase(job.base(), Reason.plain("the newest checkpoint"))));
        return done;
    }

    @Override
    public CompletionStage<Chapter> beginChapter(Chapter current, Fingerprint next) {
        return write(() -> {
            endChapter();
            job.beginChapter(current, next);
            rewindTo(job.chapter.step());
            return job.chapter;
        });
    }

    @Override
    public CompletionStage<Chapter> rollBack(Chapter current, long trustedStep, String reason) {
        save = null;
        return write(() -> {
            endChapter();
            job.rollBack(current, trustedStep, reason);
            rewindTo(job.chapter.step());
            return job.chapter;
        });
    }

    private void endChapter() {
        flushNow();
        queued.clear();
        queuedBeforeReplay = 0;
        waiters.clear();
        save = null;
        replayDiffers = false;
    }

    // ---- checkpoints

    @Override
    public void part(WorkerProtocol.PartReport part, boolean timed) {
        if (!isCurrent()) {
            return;
        }
        if (save == null) {
            save = new PendingSave(part.step(), timed, new HashMap<>());
        }
        world.observe(each -> each.onCheckpointPart(job, part.step(), save.step));
        if (part instanceof WorkerProtocol.SaveFailed failed) {
            laterInSave(MS, () -> failSave(Reason.plain(failed.reason())));
            return;
        }
        save.buckets.putAll(job.partContents.get(part));
        if (save.buckets.size() == job.reference.buckets) {
            laterInSave(world.durations.of(Operation.PUBLISH), this::publishWhenDurable);
        }
    }

    @Override
    public void abandonSave(long step) {
        if (save != null && save.step == step) {
            save = null;
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void laterInSave(long delayNs, Runnable action) {
        PendingSave current = save;
        later(delayNs, () -> {
            if (save == current && !abandoned) {
                action.run();
            }
        });
    }

    private void failSave(Reason reason) {
        long step = save.step;
        save = null;
        host.publishFailed(step, reason);
    }

    private void publishWhenDurable() {
        flushNow();
        if (world.diskFull || world.chance(0.03)) {
            failSave(NO_SPACE);
        } else if (!hasWritten || durableStep < save.step) {
            laterInSave(world.tickNs(20 * MS), this::publishWhenDurable);
        } else {
            SimState state = new SimState(job.reference.buckets);
            save.buckets.forEach((bucket, value) -> state.set(bucket, value[0], value[1]));
            job.publish(save.step, state, fingerprint, save.timed);
            host.onCheckpointStored(save.step);
            host.published(save.step);
            save = null;
        }
    }

    // ---- closing

    /** The files close after the final upload, unless the coordinator has ended. */
    @Override
    public CompletionStage<Done> close() {
        if (!closing) {
            closing = true;
            inOrder(
                    MS,
                    () -> when(() -> abandoned || !job.mirrored || !world.isMirrorHanging(), 500 * MS, () -> {
                        if (open) {
                            flushNow();
                        }
                        closed.complete(Done.getInstance());
                    }));
        }
        return closed;
    }

    void abandon() {
        abandoned = true;
        if (!queued.isEmpty() && plan != null && !job.anyWorkerHasAllDecisions) {
            job.maxStepAtFileLoss = Math.max(job.maxStepAtFileLoss, job.lastAcceptedStep);
        }
        world.schedule(5 * MS, () -> world.slots.forEach(slot -> slot.onCoordinatorGone(this)));
    }
}
