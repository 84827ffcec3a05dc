package org.steelworks.gpu.optim;

import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.core.digest.Digest128;

/** AdamW, which updates each element on its own, on the host. */
final class AdamW implements UpdateRule {
    private final HostUpdate hostUpdate;

    AdamW(HostUpdate hostUpdate) {
        this.hostUpdate = hostUpdate;
    }

    @Override
    public long update(int[] unit, IntFunction<Optimizer.BucketState> states, Optimizer.Step step, UpdatePlan plan) {
        long traffic = 0;
        for (int bucket : unit) {
            Optimizer.BucketState state = states.apply(bucket);
            for (UpdatePlan.Range range : plan.ranges(bucket)) {
                traffic += updateRange(state, range, step);
            }
        }
        return traffic;
    }

    /** Updates one range, and returns the bytes that it read and wrote. */
    long updateRange(Optimizer.BucketState state, UpdatePlan.Range range, Optimizer.Step step) {
        hostUpdate.adamW(state, range, step);
        return (long) range.length() * hostUpdate.trafficPerElement(state, step);
    }

    @Override
    public List<Digest128> probe(UpdatePlan plan, int count) {
        return List.of();
    }
}
