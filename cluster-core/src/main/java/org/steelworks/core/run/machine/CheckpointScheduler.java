package org.steelworks.core.run.machine;

import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;

/**
 * Decides, on the coordinator, when checkpoints are saved, which in-flight saves survive a generation change, and when
 * failed saves are retried. A part is the file that one member writes for a checkpoint.
 */
public final class CheckpointScheduler {
    /**
     * A new generation's checkpoint plan.
     *
     * @param snapshotBase whether the generation saves the state that it starts from
     * @param oldestValidGeneration the oldest generation whose checkpoint parts are still valid
     */
    record SavePlan(boolean snapshotBase, long oldestValidGeneration) {}

    private final RunPlanSettings settings;
    private final CoordinatorPort port;
    private final RunHistory history;
    private final SaveRetry retry = new SaveRetry();
    private final CheckpointPartQueue parts = new CheckpointPartQueue();
    private final SaveTimer timer;
    private GenerationPlan plan;
    /** The members that write checkpoint parts in the last generation that this coordinator formed. */
    private List<Member> previousWriters = List.of();

    private long oldestValidGeneration;
    private int failures;

    CheckpointScheduler(RunPlanSettings settings, CoordinatorPort port, RunHistory history) {
        this.settings = settings;
        this.port = port;
        this.history = history;
        this.timer = new SaveTimer(settings.saveEveryNs());
    }

    /**
     * Plans a generation's saves. In-flight saves continue if the same members write the same buckets.
     *
     * @param heldBuckets for each member, the buckets that it holds at the generation's starting step
     */
    SavePlan plan(Generation generation, Base base, List<BitSet> heldBuckets, long lastStep) {
        boolean fromMembers = base.source() == Base.Source.MEMBERS;
        List<Member> writers = generation.checkpointWriters();
        boolean canContinueSaves = fromMembers
                && writers.equals(previousWriters)
                && parts.canContinueAt(base.step())
                && !retry.hasFailed();
        for (int bucket = 0; bucket < generation.bucketCount(); bucket++) {
            canContinueSaves &= heldBuckets.get(generation.primary(bucket)).get(bucket);
        }
        boolean isSavePending = canContinueSaves ? retry.inFlight().contains(base.step()) : retry.needsSave();
        boolean due = base.step() == lastStep
                || isSavePending
                || settings.snapshotDue().test(base.step());
        boolean snapshotBase = fromMembers && base.step() > 0 && base.step() > history.lastCheckpointStep() && due;
        if (!canContinueSaves) {
            retry.onGeneration(snapshotBase ? base.step() : -1);
            previousWriters = writers;
            oldestValidGeneration = generation.number();
        } else if (snapshotBase) {
            retry.onStarted(base.step());
        }
        return new SavePlan(snapshotBase, oldestValidGeneration);
    }

    /** Switches to a new current plan. */
    void onGeneration(GenerationPlan current) {
        plan = current;
        parts.onGeneration(current, history.lastCheckpointStep());
        timer.onGeneration();
    }

    /** Called when a step is passed to the ledger. Marks its save as in flight if a checkpoint is due at that step. */
    void onStepRecorded(long step) {
        if ((settings.snapshotDue().test(step) || step == timer.targetStep()) && !parts.isClosed(step)) {
            retry.onStarted(step);
        }
    }

    /** Stops collecting checkpoints, because the state is suspect. */
    void onRollback() {
        parts.close();
    }

    void onStepsDecided(long count) {
        timer.onStepsDecided(count);
    }

    /** Chooses the step of a timed or retried checkpoint if one is due. Returns the step to request, or -1. */
    long stepToRequest(long decidedStep, long nowNs) {
        timer.tick(nowNs);
        boolean due = retry.isDue(nowNs) || (timer.isDue(nowNs) && !retry.needsSave());
        if (timer.targetStep() < 0 && due) {
            timer.chooseTargetStep(decidedStep);
        }
        return timer.targetStep() > decidedStep && timer.targetStep() < plan.lastStep() ? timer.targetStep() : -1;
    }

    /** Handles a member's report that it wrote, or failed to write, its part of a checkpoint. */
    public void onPart(WorkerProtocol.PartReport part, long nowNs) {
        parts.add(part);
        long stepToDrop = parts.stepToDrop();
        if (stepToDrop >= 0) {
            onFailed(stepToDrop, ReasonCode.SAVES_TOO_SLOW.of(), nowNs);
        }
        forwardParts(nowNs);
    }

    private void forwardParts(long nowNs) {
        parts.takeReady().forEach(part -> port.part(part, isTimed(part.step(), nowNs)));
    }

    /**
     * Returns whether a save counts as triggered by the timer. A retry, or an unscheduled save of a generation's
     * starting step, counts only if the timer is also due.
     */
    private boolean isTimed(long step, long nowNs) {
        boolean hasOtherCause = step == plan.base().step() || retry.hasFailed();
        return !isScheduled(step) && (!hasOtherCause || timer.isDue(nowNs));
    }

    private boolean isScheduled(long step) {
        return settings.snapshotDue().test(step) || step == plan.lastStep();
    }

    /** Detects lost parts, given that the member will report no more parts for steps up to {@code savedThrough}. */
    void onSavedThrough(Member member, long savedThrough, long nowNs) {
        Set<Long> expected = new HashSet<>(retry.inFlight());
        expected.add(plan.lastStep());
        for (long step : parts.stepsWithLostPart(member, expected, savedThrough)) {
            if (expected.contains(step) && (step != timer.targetStep() || isScheduled(step))) {
                onFailed(step, ReasonCode.PART_MISSING.of(member.worker()), nowNs);
            } else {
                // The member received the save request too late, or reported its part to an earlier coordinator.
                retry.onAbandoned(step);
                timer.onMissed(step);
                abandonSave(step, nowNs);
            }
        }
    }

    /** Handles a failed checkpoint. Training continues and the save is retried. */
    public void onFailed(long step, Reason reason, long nowNs) {
        port.publishEvent(RunNotice.of(Type.CHECKPOINT_FAILED, generation(), "", step, reason));
        failures++;
        retry.onFailed(step, reason, plan != null && step >= plan.lastStep(), nowNs);
        abandonSave(step, nowNs);
    }

    private void abandonSave(long step, long nowNs) {
        port.abandonSave(step);
        parts.abandon(step);
        timer.onAbandoned(step);
        forwardParts(nowNs);
    }

    /** Called when storage has finished a checkpoint and can accept the next one. */
    public void onStored(long step, long nowNs) {
        if (parts.isOpen(step)) {
            // a newer generation may have started to save the same step again
            port.abandonSave(step);
        }
        parts.published(step);
        forwardParts(nowNs);
    }

    void onPublished(long step, long nowNs) {
        onStored(step, nowNs);
        history.onPublished(step);
        retry.onPublished(step, nowNs);
        timer.onPublished(step, nowNs);
        port.publishEvent(RunNotice.of(Type.CHECKPOINT, generation(), "", step, ReasonCode.CHECKPOINT_PUBLISHED.of()));
    }

    private long generation() {
        return plan == null ? 0 : plan.generation().number();
    }

    /** Returns whether the backoff after a failed save has elapsed. */
    boolean isRetryDue(long nowNs) {
        return retry.isDue(nowNs);
    }

    boolean isPublishing() {
        return parts.isPublishing();
    }

    /** Returns the number of failed saves since this coordinator started. */
    int failures() {
        return failures;
    }

    /** Returns a user-facing reason why the latest save failed, or an empty reason if it did not. */
    Reason failureReason() {
        return retry.failureReason();
    }
}
