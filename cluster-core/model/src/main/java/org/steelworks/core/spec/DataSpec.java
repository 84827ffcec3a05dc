package org.steelworks.core.spec;

import java.util.List;

/**
 * The input data of a training run.
 *
 * @param train shard sets with mixture weights
 * @param validation shard sets for validation, possibly empty
 * @param sequenceLength the input tokens per sequence; a block has one more
 * @param order the order in which blocks are sampled
 */
public record DataSpec(List<ShardSource> train, List<ShardSource> validation, int sequenceLength, Order order) {
    /** A folder of shards and its share of the mixture. */
    public record ShardSource(String path, double weight) {}

    /** Sample orders ({@code data.order}). */
    public enum Order implements Keyed {
        PERMUTED,
        SEQUENTIAL,
        ORIGINAL
    }

    public DataSpec {
        train = List.copyOf(train);
        validation = List.copyOf(validation);
        if (sequenceLength < 1) {
            throw new IllegalArgumentException("data.sequence_length is " + sequenceLength + ", must be at least 1");
        }
    }

    /** Returns the number of tokens per block: the inputs plus one for the shifted targets. */
    public int blockLength() {
        return sequenceLength + 1;
    }
}
