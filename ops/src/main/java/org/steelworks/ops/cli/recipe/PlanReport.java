package org.steelworks.ops.cli.recipe;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.List;
import java.util.Map;
import org.steelworks.core.json.SnakeCase;

/**
 * The result of {@code steel plan}. A part that does not apply is null, and is absent from the JSON.
 *
 * @param trainedParameters the size of the LoRA adapter
 * @param memoryPerWorker bytes by use, followed by their total
 * @param paceUnknown why {@code pace} is null
 */
@SnakeCase
@JsonInclude(JsonInclude.Include.NON_NULL)
record PlanReport(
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
        Map<String, Long> memoryPerWorker,
        @JsonUnwrapped Gpu gpu,
        int leavesPerWorker,
        OneFewer oneWorkerFewer,
        Network network,
        List<Scaling> scaling,
        Pace pace,
        String paceUnknown,
        long checkpointBytes,
        long checkpointsBytes,
        List<Source> sources) {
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

    /** What a worker needs after the loss of another. The last two components are null on CPUs. */
    @SnakeCase
    @JsonInclude(JsonInclude.Include.NON_NULL)
    record OneFewer(
            int workers,
            int leavesPerWorker,
            long memoryBytes,
            boolean spareRecommended,
            Long deviceMemoryBytes,
            Boolean partialSumsOnHost) {}

    @SnakeCase
    record Network(
            int machines,
            String reduceDtype,
            double linkBytesPerSecond,
            double dataPlaneBytesPerSecond,
            long gradientBytes,
            long resultBytes,
            long allBytes,
            double stepSeconds) {}

    @SnakeCase
    record Scaling(int machines, int workers, double stepSeconds) {}

    @SnakeCase
    record Pace(
            double tokensPerSecond,
            double stepSeconds,
            double validationSeconds,
            double totalSeconds,
            double overheadSeconds) {}

    /** Unknown counts are written as null. */
    record Source(String path, Long samples, Double passes) {}
}
