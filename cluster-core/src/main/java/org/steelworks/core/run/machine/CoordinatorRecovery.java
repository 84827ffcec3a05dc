package org.steelworks.core.run.machine;

import java.util.Optional;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Restores a coordinator's state from the journal and the run folder at start-up, and resets it when a chapter begins.
 */
public final class CoordinatorRecovery {
    /** How long a restarted coordinator waits for the members of the running generation to register again. */
    private static final long REREGISTRATION_GRACE_NS = 2_000_000_000L;

    private final RunPlanSettings settings;
    private final Generations generations;
    private final RunHistory history;
    private final CheckpointScheduler saves;
    private final PendingData data;
    private final StopIntent intent;
    private final Membership workers;
    private final StepRecorder recorder;
    private final GenerationPlanner planner;
    private final ProgressWatch watch;
    private final Audits audits;
    private final Rollbacks rollbacks;
    private boolean recovering;

    CoordinatorRecovery(
            RunPlanSettings settings,
            Generations generations,
            RunHistory history,
            CheckpointScheduler saves,
            PendingData data,
            StopIntent intent,
            Membership workers,
            StepRecorder recorder,
            GenerationPlanner planner,
            ProgressWatch watch,
            Audits audits,
            Rollbacks rollbacks) {
        this.settings = settings;
        this.generations = generations;
        this.history = history;
        this.saves = saves;
        this.data = data;
        this.intent = intent;
        this.workers = workers;
        this.recorder = recorder;
        this.planner = planner;
        this.watch = watch;
        this.audits = audits;
        this.rollbacks = rollbacks;
    }

    /**
     * Restores the newest journalled plan. Must be called before any other input.
     *
     * @param feedMoved whether the feed has moved since that plan. If so, a new generation is formed at once to give
     *     the new address to the members that are still training
     */
    public void recover(GenerationPlan journalled, boolean stopWasRequested, boolean feedMoved) {
        data.feedMoved(feedMoved);
        generations.recover(journalled);
        // The ledger may end before the plan's starting step, if it is a stale copy or its disk was full.
        history.recover();
        saves.onGeneration(journalled);
        watch.recover(Math.max(journalled.base().step(), history.lastAcceptedStep()));
        if (stopWasRequested) {
            intent.requestEnd(ReasonCode.STOP_REQUESTED.of());
        }
        planner.skip(journalled.skipStep());
        recovering = true;
        journalled.generation().members().forEach(workers.missing()::add);
        planner.setReason(ReasonCode.COORDINATOR_RESTARTED.of());
    }

    /**
     * Restores the durable state of data changes. Must be called before any input other than {@link #recover}.
     *
     * @param hasPending whether some changes have not been assigned a step yet
     */
    public void data(DataPlace current, boolean hasPending) {
        planner.recoverData(current, hasPending);
    }

    /**
     * Notes that the last recorded step lacks its validation loss because the run was stopped during validation. Must
     * be called before any worker registers.
     */
    public void markValidationMissing(long step) {
        recorder.markValidationMissing(step);
    }

    /** Restores what audits have established. Must be called after {@link #recover}, and before any worker registers. */
    public void audits(AuditRecord record) {
        audits.recover(record, history.highestAccepted());
    }

    /** Restores the rollback that the run folder records, or null. */
    public void rollback(PendingRollback recorded) {
        rollbacks.recover(recorded);
    }

    /** Returns that rollback once. It must start before any worker registers. */
    public Optional<PendingRollback> takeRollback() {
        return rollbacks.takeRecovered();
    }

    /** Forgets everything after {@code step}, where a new chapter begins. */
    void beginChapter(long step) {
        history.truncateAfter(step);
        workers.missing().clear();
        generations.closeChapterAt(generations.number());
        rollbacks.clear();
        audits.onChapter(step);
        recorder.markValidationMissing(-1);
        planner.beginChapter();
        watch.resetCrashCount();
        planner.setReason(ReasonCode.CHAPTER_BEGINS.of());
    }

    /**
     * Handles a worker that registers while the run is waiting.
     *
     * @param workerGeneration the worker's current generation
     */
    void onRegistered(Member member, long workerGeneration) {
        if (recovering
                && workerGeneration == generations.number()
                && !generations.isForeign(workerGeneration)
                && generations.includes(member)) {
            workers.addReattached(member);
        }
    }

    /** Whether a new generation may be formed without waiting longer for the members of the recovered one. */
    boolean isGracePeriodOver(long waitedNs) {
        return !recovering || workers.allMembersRegistered() || waitedNs >= REREGISTRATION_GRACE_NS;
    }

    /** Ends recovery. Called when the run leaves the phase WAITING. */
    void complete() {
        recovering = false;
    }

    /**
     * Returns why the generation recovered after a coordinator restart must be replaced even though all its members are
     * still training.
     */
    Optional<Reason> outdatedReason() {
        long lastStep = generations.plan().lastStep();
        if (data.position().generation() > generations.number()) {
            // A data change became durable but its generation did not, so steps decided since then are invalid.
            return Optional.of(ReasonCode.DATA_CHANGED.of());
        } else if (intent.isEnding() && lastStep == settings.lastStep()) {
            return Optional.of(intent.reason());
        } else if (!intent.isEnding() && lastStep < settings.lastStep()) {
            return Optional.of(ReasonCode.SHUTDOWN_INTERRUPTED.of());
        } else if (data.hasFeedMoved()) {
            return Optional.of(ReasonCode.FEED_MOVED.of());
        } else if (!intent.isEnding() && workers.canGrow()) {
            // These workers registered before the last member did, so no later event would let them join.
            return Optional.of(ReasonCode.LATE_WORKER_JOINS.of());
        }
        return data.hasPending() ? Optional.of(ReasonCode.DATA_CHANGED.of()) : Optional.empty();
    }
}
