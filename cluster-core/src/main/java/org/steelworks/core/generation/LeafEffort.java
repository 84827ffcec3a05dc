package org.steelworks.core.generation;

/**
 * The time that a device spent on leaves, and several measures of their size.
 *
 * @param busyNs the time without waits for weights and reward programs
 * @param tokens the input tokens without padding
 * @param squaredLengths the sum of the samples' squared lengths, which attention's cost follows
 * @param targets the tokens that have a loss
 * @param calls the kernel calls and decoding steps
 */
public record LeafEffort(long busyNs, long leaves, long tokens, long squaredLengths, long targets, long calls) {
    public static final LeafEffort NONE = new LeafEffort(0, 0, 0, 0, 0, 0);

    public LeafEffort plus(LeafEffort other) {
        return new LeafEffort(
                busyNs + other.busyNs,
                leaves + other.leaves,
                tokens + other.tokens,
                squaredLengths + other.squaredLengths,
                targets + other.targets,
                calls + other.calls);
    }
}
