package org.steelworks.ops.workflow.finetune;

/**
 * How often a run validates, and on how much of the held-out data.
 *
 * @param count the number of validations after the one before the first step
 * @param batches micro-batches per validation
 * @param seconds the estimated time of one validation with its checkpoint
 */
record ValidationPlan(int count, int batches, double seconds) {
    /** The fraction of the time budget for all validations. */
    static final double TIME_FRACTION = 0.04;

    /** The fraction of the time budget that the checkpoints of the validated steps may take. */
    private static final double CHECKPOINT_TIME_FRACTION = 0.02;

    /** Up to this count, more validations are preferred to larger ones. */
    private static final int PREFERRED_COUNT = 3;

    private static final int MAX_COUNT = 10;

    /** Up to this size, larger validations are preferred to more than {@link #PREFERRED_COUNT}. */
    private static final int PREFERRED_EXAMPLES = 200;

    private static final int MIN_BATCHES = 2;

    /** Covers a held-out set that packs into more rows than estimated. */
    private static final int SPARE_FACTOR = 2;

    static ValidationPlan of(
            double budgetSeconds,
            long heldOutExamples,
            double batchExamples,
            double batchSeconds,
            double checkpointSeconds) {
        double affordableBatches = TIME_FRACTION * budgetSeconds / batchSeconds;
        double preferredBatches = Math.ceil(Math.min(PREFERRED_EXAMPLES, heldOutExamples) / batchExamples);
        double preferredCount =
                Math.max(PREFERRED_COUNT, Math.min(MAX_COUNT, affordableBatches / preferredBatches - 1));
        double affordableCount = Math.min(
                affordableBatches / MIN_BATCHES - 1, CHECKPOINT_TIME_FRACTION * budgetSeconds / checkpointSeconds);
        int count = (int) Math.max(1, Math.min(preferredCount, affordableCount));
        double allBatches = Math.ceil(heldOutExamples / batchExamples);
        int batches = (int) Math.max(MIN_BATCHES, Math.min(SPARE_FACTOR * allBatches, affordableBatches / (count + 1)));
        return new ValidationPlan(count, batches, Math.min(batches, allBatches) * batchSeconds + checkpointSeconds);
    }

    /** Returns the steps between validations. */
    long interval(long steps) {
        return (steps + count - 1) / count;
    }
}
