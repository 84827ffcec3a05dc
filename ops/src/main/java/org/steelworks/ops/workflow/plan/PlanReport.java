package org.steelworks.ops.workflow.plan;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import java.util.Map;
import org.steelworks.core.json.SnakeCase;
import org.steelworks.ops.run.plan.BatchLayoutRule;
import org.steelworks.ops.run.plan.NetworkShareRule;
import org.steelworks.ops.run.tokens.TokenDescription;

/**
 * The result of {@code steel plan}. Components that do not apply are null and are omitted from the JSON.
 *
 * @param trainedParameters the LoRA adapter's parameter count
 * @param flopsPerToken the products of a forward and backward pass on full rows, as {@code mfu} counts them
 * @param memoryPerWorker host memory in bytes by category, followed by the total
 * @param pace the estimated throughput and duration
 * @param paceUnknown the reason why {@code pace} is null
 * @param replies what a GRPO run with recorded replies asks of other programs
 * @param vocabulary the tokens of a pretraining run whose shards have an index
 */
@SnakeCase
@JsonInclude(JsonInclude.Include.NON_NULL)
public record PlanReport(
        long parameters,
        Long trainedParameters,
        int buckets,
        int workers,
        int replicas,
        int leaves,
        @JsonUnwrapped Rows rows,
        long steps,
        long tokensPerStep,
        long tokens,
        double flopsPerToken,
        Map<String, Long> memoryPerWorker,
        Machine machine,
        @JsonUnwrapped Gpu gpu,
        GpuIdle gpuIdle,
        int leavesPerWorker,
        OneFewer oneWorkerFewer,
        OneMachineFewer oneMachineFewer,
        Network network,
        List<Scaling> scaling,
        Pace pace,
        String paceUnknown,
        long checkpointBytes,
        long checkpointsBytes,
        List<Source> sources,
        Replies replies,
        TokenDescription vocabulary) {
    /** The batch of a fine-tuning run. Lengths are in tokens. */
    @SnakeCase
    record Rows(long rowsPerStep, int longestRow, int meanPaddedRow, int longestPaddedRow) {}

    /** The GPU's total and free bytes are null if its size is unknown. */
    @SnakeCase
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Gpu(
            Map<String, Long> deviceMemoryPerWorker,
            Long deviceMemoryBytes,
            Long deviceFreeBytes,
            boolean partialSumsOnHost) {}

    /**
     * The host memory of the workers on one machine.
     *
     * @param memoryBytes all of it, in which what they share counts once
     * @param sharedMemoryBytes the size that the folder of shared memory needs
     */
    @SnakeCase
    record Machine(int workers, long memoryBytes, long sharedMemoryBytes) {}

    /**
     * @param share the fraction of a step in which the GPUs wait for their host
     * @param measured whether the GPUs' own time was measured on this machine
     * @param changes what would lower it; empty if it is small
     */
    @SnakeCase
    record GpuIdle(double share, boolean measured, List<Change> changes) {
        /** @param idleShare null if it is unknown */
        @SnakeCase
        @JsonInclude(JsonInclude.Include.NON_NULL)
        record Change(List<String> settings, Double idleShare) {}
    }

    /** The requirements per worker after one worker fails. The last two components are null for CPU runs. */
    @SnakeCase
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record OneFewer(
            int workers,
            int leavesPerWorker,
            long memoryBytes,
            boolean spareRecommended,
            Long deviceMemoryBytes,
            Boolean partialSumsOnHost) {}

    /**
     * The plan after one machine fails.
     *
     * @param stepSeconds null if the speed is unknown
     * @param networkBytes the traffic of the busiest machine in one step
     * @param neededHostBytes the need of all workers of the fullest machine
     * @param hostMemoryBytes a machine's memory. If it is unknown, this and {@code fits} are null
     */
    @SnakeCase
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record OneMachineFewer(
            int machines,
            int workers,
            int leavesPerWorker,
            Double stepSeconds,
            long networkBytes,
            long neededHostBytes,
            Long hostMemoryBytes,
            Boolean fits) {}

    /**
     * @param betterBatch null if no other batch layout is known to be faster
     * @param tenthBatch null if the speed is unknown
     */
    @SnakeCase
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Network(
            int machines,
            String reduceDtype,
            double linkBytesPerSecond,
            double dataPlaneBytesPerSecond,
            long gradientBytes,
            long resultBytes,
            long allBytes,
            double stepSeconds,
            BetterBatch betterBatch,
            NetworkShareRule.Batch tenthBatch) {}

    /** Values of two recipe keys, and their effect. The components that end in "now" are those of the recipe. */
    @SnakeCase
    record BetterBatch(
            int globalBatch,
            int accumulate,
            int partialSums,
            int partialSumsNow,
            int maxMicroBatches,
            int maxMicroBatchesNow) {
        static BetterBatch of(BatchLayoutRule.Advice advice) {
            BatchLayoutRule.Layout better = advice.better();
            BatchLayoutRule.Layout now = advice.current();
            return new BetterBatch(
                    better.globalBatch(),
                    better.accumulate(),
                    better.partialSums(),
                    now.partialSums(),
                    better.maxMicroBatches(),
                    now.maxMicroBatches());
        }
    }

    @SnakeCase
    record Scaling(int machines, int workers, double stepSeconds) {}

    @SnakeCase
    record Pace(
            double tokensPerSecond,
            double stepSeconds,
            double validationSeconds,
            double totalSeconds,
            double overheadSeconds) {}

    /**
     * The components about an environment are null without one.
     *
     * @param sessionsPerWorker the episodes that a worker plays at once
     * @param rewardCopiesPerWorker 0 without a reward program
     */
    @SnakeCase
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record Replies(
            long episodesPerStep,
            String environment,
            Integer turns,
            Integer sessionsPerWorker,
            int rewardCopiesPerWorker) {}

    /** A dataset with its sample count and number of epochs ({@code passes}). Unknown values are null. */
    record Source(String path, Long samples, Double passes) {}
}
