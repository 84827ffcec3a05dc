package org.steelworks.core.simulation.invariant;

import java.util.Arrays;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWorker;
import org.steelworks.core.step.Item;

/** No write lands in memory or files that a computation, a transfer or a save still uses. */
final class WritesDoNotOverlap implements Invariant {
    @Override
    public void onWeightsReread(SimWorker worker, long[] atStart, long[] weights) {
        requireUnlessCorrupted(
                worker.job,
                Arrays.equals(atStart, weights),
                () -> "weights changed under a computation of " + worker.id);
    }

    @Override
    public void onWeightsReceived(SimWorker worker, long generation, Item item, long weight, boolean otherTransfer) {
        require(!otherTransfer, () -> worker.id + " receives weights of two steps into bucket " + item.bucket());
    }

    @Override
    public void onSnapshot(SimWorker worker, boolean writing) {
        require(!writing, () -> worker.id + " starts a snapshot while it writes another");
    }

    @Override
    public void onCheckpointPart(SimJob job, long step, long savingStep) {
        require(step == savingStep, () -> "a part of step " + step + " comes while " + savingStep + " is saved");
    }
}
