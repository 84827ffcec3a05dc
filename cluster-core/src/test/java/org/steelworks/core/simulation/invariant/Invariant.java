package org.steelworks.core.simulation.invariant;

import java.util.BitSet;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.run.RunEvent;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimSlot;
import org.steelworks.core.simulation.SimState;
import org.steelworks.core.simulation.SimUser;
import org.steelworks.core.simulation.SimWorker;
import org.steelworks.core.simulation.SimWorld;
import org.steelworks.core.step.Item;
import org.steelworks.core.witness.RevocationRule;

/**
 * One promise of the product. The models report what happens through {@link SimWorld#observe}, and an invariant overrides
 * the observations that concern it. It changes no model and draws no random number, so a new one changes no schedule.
 */
public interface Invariant {
    /** Returns a new instance of every invariant. */
    static List<Invariant> all() {
        return List.of(
                new StepsMatchTheReference(),
                new StepsAreRecordedInOrder(),
                new RecordedStepsContactNothing(),
                new CheckpointsMatchTheReference(),
                new SucceededJobIsComplete(),
                new WeightsBelongToTheirStep(),
                new WritesDoNotOverlap(),
                new WorkersLoadOnlyFetchedBuckets(),
                new WorkIsNotRepeated(),
                new NoStepIsLost(),
                new EnoughCopiesRemain(),
                new EveryJobEnds(),
                new FailuresHaveACause(),
                new RollbacksHaveACause(),
                new RequestsAreKept(),
                new OneSchedulerHasTheJournal(),
                new NoIdHasTwoJobs(),
                new NoRunWorksWithoutAJob(),
                new RevokedTokensStayRevoked(),
                new NoResultIsOlderThanItsJob(),
                new NoWorkerIdles(),
                new JobStaysWithinItsMaximum(),
                new HigherPriorityStartsFirst(),
                new SweepsKeepTheSamePoints(),
                new TimeLimitsHold(),
                new JobsGetTheirKind(),
                new OnlyFaultsAreBlamed(),
                new WrongDeviceIsExcluded(),
                new ExclusionFollowsTheCard(),
                new SpoiledJobsAreMarked(),
                new UntouchedJobsAreNotMarked(),
                new AuditedJobsAreRight());
    }

    /** Fails the schedule in the name of this invariant, unless the condition holds. */
    default void require(boolean condition, Supplier<String> violation) {
        if (!condition) {
            throw new AssertionError(getClass().getSimpleName() + " is violated: " + violation.get());
        }
    }

    /** Like {@link #require}, but tolerates a wrong value once a real error has reached the job's state. */
    default void requireUnlessCorrupted(SimJob job, boolean condition, Supplier<String> violation) {
        if (!condition && !job.corrupted) {
            require(false, () -> job.id + ": " + violation.get());
        }
    }

    /** Called once in each second of virtual time. */
    default void onTime(SimWorld world) {}

    // ---- the journal

    /** Another control node starts a scheduler, while the previous one is still alive. */
    default void onTakeover() {}

    /** The control node's process ends, or is superseded. */
    default void onControlLost(SimWorld world, boolean orderly) {}

    /** A scheduler's write is stored, which begins with this event. Its control node may have been superseded. */
    default void onJobWrite(JobEvent first, boolean bySuperseded) {}

    /** The scheduler's events of one atomic write are stored. */
    default void onJobEvents(SimWorld world, List<JobEvent> events) {}

    /** An event of the job's coordinator is stored. The models have not seen it yet. */
    default void onRunEvent(SimJob job, RunEvent event) {}

    /** The journal has lost its latest writes. {@code fence} is the highest fencing number that it still has. */
    default void onJournalWentBack(long fence) {}

    /** A control node has exchanged its tokens with the database. */
    default void onTokensSynchronized(
            RevocationRule.Known before, RevocationRule.Known after, RevocationRule.Known database) {}

    // ---- users

    default void onSubmissionAnswered(SimJob job, JobAnswer answer) {}

    /** The user has listed the jobs, and has no open request for this one. {@code view} is null if it is not listed. */
    default void onListed(SimJob job, SimUser.Acknowledged known, @Nullable JobView view) {}

    /** Like {@link #onListed}, for a job that is in the list. */
    default void onView(SimJob job, JobView view) {}

    /** The user sees that the job has ended, and has not dealt with that yet. */
    default void onEnded(SimJob job, JobView view) {}

    // ---- runs

    default void onLaunched(SimJob job) {}

    /** The control node begins an orderly shutdown. */
    default void onShutdown(SimJob job) {}

    /** The run's actors end without a result, for a fault of the schedule. The control node lives on. */
    default void onCrash(SimJob job) {}

    default void onNotice(SimJob job, RunNotice notice) {}

    /** The run reports to the scheduler. */
    default void onUpdate(SimJob job, RunUpdate update) {}

    /** The run has blamed its first device. */
    default void onVerdict(SimJob job) {}

    // ---- run folders

    /** The coordinator passes a step to the ledger. */
    default void onStep(SimJob job, StableStep step) {}

    /** The ledger is about to grow by this step. */
    default void onAppending(SimJob job, long step) {}

    /** @param queued whether the step still waits for the disk */
    default void onLateValidation(SimJob job, long step, double loss, boolean queued) {}

    /** A part of the checkpoint of {@code step} arrives while that of {@code savingStep} is collected. */
    default void onCheckpointPart(SimJob job, long step, long savingStep) {}

    default void onCheckpoint(SimJob job, long step, SimState state) {}

    /** The run gives up its workers' state, and looks for a checkpoint. */
    default void onFallback(SimJob job) {}

    /** The run starts from the checkpoint of this step, or from the initial weights. */
    default void onBase(SimJob job, long step) {}

    /** The run is about to drop the steps after {@code trustedStep}, because it doubts them. */
    default void onRollback(SimJob job, long trustedStep) {}

    // ---- workers

    default void onOpened(SimJob job, SimSlot slot) {}

    default void onReleased(SimWorker worker, String reason) {}

    /** The slot's node stores an exclusion. */
    default void onExcluded(SimWorld world, SimSlot slot) {}

    /** The slot's node drops an exclusion, because the scheduler has told it to. */
    default void onReadmitted(SimWorld world, SimSlot slot) {}

    /** The worker starts a load, a validation batch or a snapshot. */
    default void onWork(SimWorker worker, Supplier<String> work) {}

    /** The worker plays a leaf of this step against the outside world. */
    default void onLivePlay(SimWorker worker, long generation, long step) {}

    default void onCheckpointLoad(SimWorker worker, List<Integer> buckets) {}

    /** @param writing whether its previous snapshot is still being written */
    default void onSnapshot(SimWorker worker, boolean writing) {}

    /** The worker computes with what it takes for the weights after {@code step}. */
    default void onWeightsUsed(SimWorker worker, long generation, long step, long[] weights) {}

    /** The backward pass reads the weights again, which were {@code atStart} in the forward pass. */
    default void onWeightsReread(SimWorker worker, long[] atStart, long[] weights) {}

    /** @param otherTransfer whether other weights are still arriving in the same bucket */
    default void onWeightsReceived(SimWorker worker, long generation, Item item, long weight, boolean otherTransfer) {}

    /** The worker has computed, received or saved what it takes for a bucket's state after {@code step}. */
    default void onState(SimWorker worker, String action, long generation, long step, int bucket, SimState state) {}

    /** The worker has a bucket's state after {@code step}, or everything that it needs to compute it. */
    default void onCopy(SimWorker worker, int bucket, long step) {}

    /** The worker frees all buckets except {@code kept}. It had {@code heldAtBase} when the generation began. */
    default void onRetained(SimWorker worker, BitSet heldAtBase, BitSet kept) {}
}
