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

    private final CoordinatorParts run;
    private boolean recovering;
    private boolean discardsState;

    CoordinatorRecovery(CoordinatorParts run) {
        this.run = run;
    }

    /**
     * Restores the newest journalled plan. Must be called before any other input.
     *
     * @param feedMoved whether the feed has moved since that plan. If so, a new generation is formed at once to give
     *     the new address to the members that are still training
     */
    public void recover(GenerationPlan journalled, boolean feedMoved) {
        run.pendingData.feedMoved(feedMoved);
        run.generations.recover(journalled);
        // The ledger may end before the plan's starting step, if it is a stale copy or its disk was full.
        run.history.recover();
        run.saves.onGeneration(journalled);
        run.progressWatch.recover(Math.max(journalled.base().step(), run.history.lastAcceptedStep()));

        run.planner.skip(journalled.skipStep());
        recovering = true;
        journalled.generation().members().forEach(run.workers.missing()::add);
        run.planner.setReason(ReasonCode.COORDINATOR_RESTARTED.of());
    }

    /**
     * Replaces {@link #recover} if the run's journal has lost its newest generations. Their numbers are not used again.
     */
    public void skipGenerations(long last) {
        run.generations.skipTo(last);
        run.history.recover();
    }

    /**
     * Makes the run continue from a checkpoint, because steps that only the workers know must not reach the ledger. Must
     * directly follow {@link #recover} or {@link #skipGenerations}, if one of them is called.
     */
    public void discardWorkersState() {
        discardsState = true;
        run.workers.missing().clear();
        run.generations.closeChapterAt(run.generations.number());
    }

    /** Whether a generation is the newest, and its steps may still reach the ledger. */
    public boolean isCurrent(long generation) {
        return generation == run.generations.number() && !run.generations.isForeign(generation);
    }

    /**
     * Restores the durable state of data changes. Must be called before any input other than {@link #recover}.
     *
     * @param hasPending whether some changes have not been assigned a step yet
     */
    public void data(DataPlace current, boolean hasPending) {
        run.planner.recoverData(current, hasPending);
    }

    /**
     * Notes that the last recorded step lacks its validation loss because the run was stopped during validation. Must
     * be called before any worker registers.
     */
    public void markValidationMissing(long step) {
        run.recorder.markValidationMissing(step);
    }

    /** Restores what audits have established. Must be called after {@link #recover}, and before any worker registers. */
    public void audits(AuditRecord record) {
        run.audits.recover(record, run.history.highestAccepted());
    }

    /** Restores the rollback that the run folder records, or null. */
    public void rollback(PendingRollback recorded) {
        run.rollbacks.recover(recorded);
    }

    /** Returns that rollback once. It must start before any worker registers. */
    public Optional<PendingRollback> takeRollback() {
        return run.rollbacks.takeRecovered();
    }

    /** Forgets everything after {@code step}, where a new chapter begins. */
    void beginChapter(long step) {
        run.history.truncateAfter(step);
        run.workers.missing().clear();
        run.generations.closeChapterAt(run.generations.number());
        run.rollbacks.clear();
        run.audits.onChapter(step);
        run.recorder.markValidationMissing(-1);
        run.planner.beginChapter();
        run.progressWatch.resetCrashCount();
        run.planner.setReason(ReasonCode.CHAPTER_BEGINS.of());
    }

    /**
     * Handles a worker that registers while the run is waiting.
     *
     * @param workerGeneration the worker's current generation
     */
    void onRegistered(Member member, long workerGeneration) {
        if (discardsState && recovering && workerGeneration > 0) {
            run.planner.setReason(ReasonCode.REPLIES_UNCOPIED.of());
        }
        if (recovering
                && workerGeneration == run.generations.number()
                && !run.generations.isForeign(workerGeneration)
                && run.generations.includes(member)) {
            run.workers.addReattached(member);
        }
    }

    /** Whether a new generation may be formed without waiting longer for the members of the recovered one. */
    boolean isGracePeriodOver(long waitedNs) {
        return !recovering || run.workers.allMembersRegistered() || waitedNs >= REREGISTRATION_GRACE_NS;
    }

    boolean isRecovering() {
        return recovering;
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
        long lastStep = run.generations.plan().lastStep();
        if (run.pendingData.position().generation() > run.generations.number()) {
            // A data change became durable but its generation did not, so steps decided since then are invalid.
            return Optional.of(ReasonCode.DATA_CHANGED.of());
        } else if (lastStep < run.settings.haltStep()) {
            return Optional.of(ReasonCode.SHUTDOWN_INTERRUPTED.of());
        } else if (run.pendingData.hasFeedMoved()) {
            return Optional.of(ReasonCode.FEED_MOVED.of());
        } else if (run.workers.canGrow()) {
            // These workers registered before the last member did, so no later event would let them join.
            return Optional.of(ReasonCode.LATE_WORKER_JOINS.of());
        }
        return run.pendingData.hasPending() ? Optional.of(ReasonCode.DATA_CHANGED.of()) : Optional.empty();
    }
}
