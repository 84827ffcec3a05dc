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
    public void update(int[] unit, IntFunction<Optimizer.BucketState> states, Optimizer.Step step, UpdatePlan plan) {
        for (int bucket : unit) {
            Optimizer.BucketState state = states.apply(bucket);
            for (UpdatePlan.Range range : plan.ranges(bucket)) {
                hostUpdate.adamW(state, range, step);
            }
        }
    }

    @Override
    public List<Digest128> probe(UpdatePlan plan, int count) {
        return List.of();
    }
}
