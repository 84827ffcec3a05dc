package org.steelworks.core.run;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.LongPredicate;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.halving.Contender;
import org.steelworks.core.id.RunId;
import org.steelworks.core.model.IdleAdvice;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.run.machine.AuditSettings;
import org.steelworks.core.run.machine.RunPlanSettings;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * The specification of the run that a coordinator manages.
 *
 * @param setup the workers' configuration, with the numerics version of the run's first chapter
 * @param plan the settings for forming generations
 * @param workers the maximum number of workers to claim
 * @param fence the fencing token of the scheduler that starts the coordinator
 * @param otherMachines the policy if only workers with another fingerprint are available
 * @param newChapter whether the user asked to continue on such workers. The request lasts until the next step is
 *     recorded
 * @param excludesFaulty whether the run may exclude a faulty worker from all other runs
 * @param lastGeneration the newest generation that the job journal knows, or 0. The run's own journal may have gone back
 */
@RecordBuilder
public record RunAssignment(
        RunSetup setup,
        RunPlanSettings plan,
        int workers,
        long fence,
        ClusterSpec.FingerprintMismatchPolicy otherMachines,
        boolean newChapter,
        boolean excludesFaulty,
        Purpose purpose,
        long lastGeneration)
        implements RunAssignmentBuilder.With {
    public enum Purpose {
        TRAIN,
        /** A finished run computes its doubtful steps again. */
        REPAIR,
        /** A fork's workers compute steps of its parent again. */
        REPLAY
    }

    /**
     * Returns a copy that halts at the point's next round. The workers' setup is the same in every round.
     *
     * @param contender null unless the job is in a sweep with halving
     * @param recorded see {@link RunPlanSettings#recordedHaltValidation}
     */
    public RunAssignment asContender(Contender contender, OptionalDouble recorded) {
        if (contender == null) {
            return this;
        }
        List<Long> steps = contender.point().schedule().steps(plan.lastStep());
        return with().setup(setup.withRoundSteps(steps))
                .plan(plan.withRounds(steps, contender.haltStep(plan.lastStep()), recorded))
                .build();
    }

    /** Returns a copy that keeps its fingerprint and has no audits, because the ledger checks every step. */
    public RunAssignment forReplay() {
        return with().plan(plan.withoutAudits())
                .otherMachines(ClusterSpec.FingerprintMismatchPolicy.WAIT)
                .newChapter(false)
                .purpose(Purpose.REPLAY)
                .build();
    }

    /** Returns a copy for a run that began with this numerics version. */
    public RunAssignment withInitialArithmetic(Arithmetic arithmetic) {
        return withSetup(setup.withArithmetic(arithmetic));
    }

    /**
     * Creates the assignment for a training recipe. Only the number of claimed slots limits the number of members, so
     * the run can be rescaled while it trains.
     *
     * @param checkpointDir the absolute path of the run's checkpoint folder
     * @param weightsDigestEvery the steps between weight digests
     * @param snapshotDue whether to save the state after a given step
     * @param validationSamples the samples per validation, or 0 for no validation
     */
    public static RunAssignment of(
            RunId run,
            RunSpec.Training spec,
            String checkpointDir,
            int weightsDigestEvery,
            LongPredicate snapshotDue,
            long validationSamples,
            int workers,
            long fence) {
        RunSetup setup = new RunSetup(
                run,
                spec.model().spec(),
                spec.train(),
                spec.data().sequenceLength(),
                spec.model().init() == null ? "" : spec.model().init(),
                checkpointDir,
                spec.checkpoint().everySteps(),
                validationSamples,
                spec.objective(),
                spec.cluster().threadsPerWorker(),
                Arithmetic.NEWEST);
        BucketPlan buckets = BucketPlan.of(
                ParameterTable.of(spec.model().spec()), spec.train().optimizer().name());
        RunPlanSettings plan = new RunPlanSettings(
                spec.train().leaves(),
                buckets.lengths(),
                buckets.units(),
                spec.cluster().minWorkers(),
                Integer.MAX_VALUE,
                spec.cluster().replicas(),
                spec.train().steps(),
                weightsDigestEvery,
                spec.train().nonFinite() == TrainSpec.NonFinite.SKIP,
                snapshotDue,
                spec.checkpoint().everyNs(),
                parts -> Digest128.combine(List.of(parts)),
                AuditSettings.of(spec),
                spec.train().device() == TrainSpec.Device.CUDA ? IdleAdvice.of(spec) : null);
        return new RunAssignment(
                setup, plan, workers, fence, spec.cluster().otherMachines(), false, false, Purpose.TRAIN, 0);
    }
}
