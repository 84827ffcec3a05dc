package org.steelworks.core.simulation.invariant;

import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimState;

/** Every checkpoint has the state of a run without faults, and agrees with the ledger. */
final class CheckpointsMatchTheReference implements Invariant {
    @Override
    public void onCheckpoint(SimJob job, long step, SimState state) {
        boolean right = job.reference.hasState(step, state);
        requireUnlessCorrupted(job, right, () -> "checkpoint " + step + " is of another history");
        require(
                !right || job.reference.hasGradient(job.ledger.get((int) step - 1)),
                () -> "checkpoint " + step + " contradicts the ledger");
    }
}
