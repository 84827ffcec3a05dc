package org.steelworks.core.simulation.invariant;

import java.util.Arrays;
import org.steelworks.core.simulation.SimState;
import org.steelworks.core.simulation.SimWorker;
import org.steelworks.core.step.Item;

/** Weights and moments that a worker uses, computes, receives or saves are those of their step. */
final class WeightsBelongToTheirStep implements Invariant {
    @Override
    public void onWeightsUsed(SimWorker worker, long generation, long step, long[] weights) {
        requireUnlessCorrupted(
                worker.job,
                Arrays.equals(
                        weights, worker.job.referenceFor(generation).state(step).weights()),
                () -> worker.id + " computes with other weights than those of step " + step);
    }

    @Override
    public void onWeightsReceived(SimWorker worker, long generation, Item item, long weight, boolean otherTransfer) {
        requireUnlessCorrupted(
                worker.job,
                weight == worker.job.referenceFor(generation).weight(item.step(), item.bucket()),
                () -> worker.id + " received other weights than those of step " + item.step());
    }

    @Override
    public void onState(SimWorker worker, String action, long generation, long step, int bucket, SimState state) {
        requireUnlessCorrupted(
                worker.job,
                state.equals(worker.job.referenceFor(generation).state(step), bucket),
                () -> worker.id + " " + action + " other state of bucket " + bucket + " than that of step " + step);
    }
}
