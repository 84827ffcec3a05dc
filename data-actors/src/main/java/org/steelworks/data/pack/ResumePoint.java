package org.steelworks.data.pack;

/**
 * The writer's state between two records. A resumed job repeats the work from here, and discards the tokens that belong
 * to finished shards.
 *
 * @param process the index in the {@link PackPlan}
 * @param tokens the number of tokens that this process has packed
 * @param counts the totals over all processes
 * @param rejected the number of rejected rows over all processes
 * @param quarantineBytes the length of {@code quarantine.jsonl} at this point
 */
record ResumePoint(
        int process,
        InputPosition position,
        long tokens,
        PackProgressTracker.Counts counts,
        long rejected,
        long quarantineBytes) {
    static final ResumePoint START = new ResumePoint(
            0, InputPosition.startOf(0), 0, new PackProgressTracker.Counts(0, 0, 0, 0, ConversionCounts.NONE), 0, 0);
}
