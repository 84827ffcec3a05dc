package org.steelworks.core.run.machine;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.steelworks.core.bucket.UpdateUnits;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.model.IdleAdvice;

/**
 * The recipe settings that the coordinator needs.
 *
 * @param leaves the number of leaves per step
 * @param bucketElements the size of each bucket
 * @param units the buckets that must have the same holders
 * @param minWorkers the number of workers needed to start the run
 * @param maxWorkers the maximum number of workers
 * @param replicas the target number of holders per bucket
 * @param lastStep the recipe's number of steps
 * @param weightsDigestEvery the steps between weight digests
 * @param skipNonFinite whether a step that is non-finite twice is skipped instead of failing the run
 * @param snapshotDue whether to save the state after a given step
 * @param saveEveryNs the time between timed checkpoints, or 0 to disable them
 * @param digestFold combines bucket digests in bucket order
 * @param idleAdvice null for a run on CPUs
 * @param haltStep the step after which the run ends for a round of its sweep, or else {@code lastStep}
 * @param recordedHaltValidation the validation of {@code haltStep} that the run's folder had at the start
 */
@RecordBuilder
public record RunPlanSettings(
        int leaves,
        int[] bucketElements,
        UpdateUnits units,
        int minWorkers,
        int maxWorkers,
        int replicas,
        long lastStep,
        int weightsDigestEvery,
        boolean skipNonFinite,
        LongPredicate snapshotDue,
        long saveEveryNs,
        Function<Digest128[], Digest128> digestFold,
        AuditSettings audit,
        IdleAdvice idleAdvice,
        long haltStep,
        OptionalDouble recordedHaltValidation)
        implements RunPlanSettingsBuilder.With {
    /**
     * The steps between weight digests. It is the same for all runs, so that a ledger does not depend on what wrote it.
     */
    public static final int WEIGHTS_DIGEST_EVERY = 10;

    /** Creates the settings of a run that does not halt. */
    public RunPlanSettings(
            int leaves,
            int[] bucketElements,
            UpdateUnits units,
            int minWorkers,
            int maxWorkers,
            int replicas,
            long lastStep,
            int weightsDigestEvery,
            boolean skipNonFinite,
            LongPredicate snapshotDue,
            long saveEveryNs,
            Function<Digest128[], Digest128> digestFold,
            AuditSettings audit,
            IdleAdvice idleAdvice) {
        this(
                leaves,
                bucketElements,
                units,
                minWorkers,
                maxWorkers,
                replicas,
                lastStep,
                weightsDigestEvery,
                skipNonFinite,
                snapshotDue,
                saveEveryNs,
                digestFold,
                audit,
                idleAdvice,
                lastStep,
                OptionalDouble.empty());
    }

    /** Whether a run that has reached this step must halt for a round, even if that round was long before. */
    boolean haltsAt(long step) {
        return step >= haltStep && haltStep < lastStep;
    }

    /** @param roundSteps see {@code RunSetup} */
    public RunPlanSettings withRounds(List<Long> roundSteps, long nextHaltStep, OptionalDouble recorded) {
        return withSnapshotDue(snapshotDue.or(roundSteps::contains))
                .withHaltStep(nextHaltStep)
                .withRecordedHaltValidation(recorded);
    }

    /** Size of the weights and the two moments, all in fp32. */
    long stateBytes() {
        return 3L * Float.BYTES * Arrays.stream(bucketElements).asLongStream().sum();
    }

    public RunPlanSettings withoutAudits() {
        return withAudit(AuditSettings.OFF);
    }
}
