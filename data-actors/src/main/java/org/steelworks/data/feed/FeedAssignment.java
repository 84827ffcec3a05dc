package org.steelworks.data.feed;

import java.util.List;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.core.id.RunId;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.plan.SampleRange;
import org.steelworks.data.shard.BlockSource;

/**
 * Specifies which data the feed serves to which workers, for one generation of a run.
 *
 * @param members the members in generation order. A request identifies its sender by an index into this list.
 * @param endpoints the members' endpoints, in the same order
 * @param source the training data, which must stay readable until {@link FeedAgent#stopServing} completes
 * @param plan maps leaves to samples
 * @param validation the validation data, or null. Must stay readable as long as {@code source}.
 */
public record FeedAssignment(
        RunId run,
        long generation,
        List<PeerId> members,
        List<Endpoint> endpoints,
        BlockSource source,
        FeedPlan plan,
        Validation validation) {
    /** Members request validation batches as the leaves of this step. Training steps start at 1. */
    static final long VALIDATION_STEP = 0;

    /**
     * The validation batches, which hold the first samples of their source.
     *
     * @param batches the number of batches
     * @param sequences the number of sequences per batch
     */
    public record Validation(BlockSource source, int batches, int sequences) {}

    public FeedAssignment {
        members = List.copyOf(members);
        endpoints = List.copyOf(endpoints);
        if (members.size() != endpoints.size()) {
            throw new IllegalArgumentException("generation " + generation + " of run " + run + " has " + members.size()
                    + " members and " + endpoints.size() + " endpoints");
        }
        leafBytes(source.blockLength(), plan);
    }

    /** Returns the samples of a leaf or validation batch. */
    SampleRange samples(long step, int leaf) {
        return step == VALIDATION_STEP
                ? new SampleRange((long) leaf * validation.sequences(), validation.sequences())
                : plan.leaf(step, leaf);
    }

    /** Returns the training or validation source, depending on the step. */
    BlockSource source(long step) {
        return step == VALIDATION_STEP ? validation.source() : source;
    }

    /** Returns the number of leaves or validation batches in a step, or 0 if the step does not exist. */
    int leaves(long step) {
        if (step == VALIDATION_STEP) {
            return validation == null ? 0 : validation.batches();
        }
        return step < VALIDATION_STEP ? 0 : plan.leaves();
    }

    /** The size of a leaf's frame. A validation batch is never larger. */
    int leafBytes() {
        return leafBytes(source.blockLength(), plan);
    }

    /** @throws IllegalArgumentException when a leaf is too long for one item of the data plane */
    static int leafBytes(int blockLength, FeedPlan plan) {
        long bytes = (long) plan.leafSamples() * blockLength * Integer.BYTES;
        if (bytes > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("a leaf of " + plan.leafSamples() + " sequences of " + blockLength
                    + " tokens has " + bytes + " bytes, more than " + Integer.MAX_VALUE
                    + ": lower train.micro_batch or train.accumulate");
        }
        return (int) bytes;
    }
}
