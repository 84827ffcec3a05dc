package org.steelworks.gpu.optim;

import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.core.digest.Digest128;

/** The algorithm of one optimizer. {@link Optimizer} chooses it, and documents the methods. */
interface UpdateRule {
    void update(int[] unit, IntFunction<Optimizer.BucketState> states, Optimizer.Step step, UpdatePlan plan);

    List<Digest128> probe(UpdatePlan plan, int count);
}
