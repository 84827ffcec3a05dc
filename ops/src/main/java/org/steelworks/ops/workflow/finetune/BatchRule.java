package org.steelworks.ops.workflow.finetune;

/**
 * Adapts the planned batch to the user's settings, so that a step has whole leaves and at least one for each worker.
 * The user's own values never change. If they contradict each other, the recipe's validation says so.
 */
final class BatchRule {
    static final String GLOBAL_BATCH = "train.global_batch";
    static final String MICRO_BATCH = "train.micro_batch";
    static final String ACCUMULATE = "train.accumulate";
    static final String MIN_WORKERS = "cluster.workers.min";
    static final String MAX_WORKERS = "cluster.workers.max";

    private BatchRule() {}

    /** Returns the planned draft with adapted values. The caller applies the user's settings on top of it. */
    static RecipeDraft adapt(RecipeDraft planned, RecipeDraft user) {
        long workers = user.count(MIN_WORKERS).orElse(1);
        long minAccumulate = user.count(ACCUMULATE).orElse(1);
        long minLeaf = user.count(MICRO_BATCH).orElse(1) * minAccumulate;
        long plannedLeaves = (planned.count(GLOBAL_BATCH).orElse(1) + minLeaf - 1) / minLeaf;
        long batch = user.count(GLOBAL_BATCH).orElse(Math.max(workers, plannedLeaves) * minLeaf);
        long microBatch = user.count(MICRO_BATCH)
                .orElse(groupSize(
                        batch / minAccumulate, planned.count(MICRO_BATCH).orElse(1), workers));
        return planned.with(GLOBAL_BATCH, batch)
                .with(MICRO_BATCH, microBatch)
                .with(
                        ACCUMULATE,
                        groupSize(batch / microBatch, planned.count(ACCUMULATE).orElse(1), workers))
                .with(MAX_WORKERS, Math.max(workers, planned.count(MAX_WORKERS).orElse(1)));
    }

    /** Returns the largest size up to {@code maxSize} that divides the items into at least {@code minGroups} groups. */
    private static long groupSize(long items, long maxSize, long minGroups) {
        long size = Math.max(1, Math.min(maxSize, items / minGroups));
        while (items % size != 0) {
            size--;
        }
        return size;
    }
}
