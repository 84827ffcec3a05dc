package org.steelworks.data.pack;

/**
 * The writer's state between two records. A resumed packing repeats the work from here, and discards the tokens that
 * belong to finished shards.
 *
 * @param process index in the {@link PackPlan}
 * @param tokens that this process has packed
 * @param counts of all processes
 * @param rejected rows of all processes
 * @param quarantineBytes length of their lines in {@code quarantine.jsonl}
 */
record ResumePoint(
        int process, InputPosition position, long tokens, Tally.Counts counts, long rejected, long quarantineBytes) {
    static final ResumePoint START =
            new ResumePoint(0, InputPosition.startOf(0), 0, new Tally.Counts(0, 0, 0, 0), 0, 0);
}
