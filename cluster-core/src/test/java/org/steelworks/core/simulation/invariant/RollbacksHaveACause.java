package org.steelworks.core.simulation.invariant;

import org.steelworks.core.simulation.SimJob;

/** A run doubts its steps only if a device or a weight was wrong. It notices a wrong weight within two digest intervals. */
final class RollbacksHaveACause implements Invariant {
    @Override
    public void onRollback(SimJob job, long trustedStep) {
        if (job.world.sharedDevice.isUntraceableIn(job)) {
            return;
        }
        require(
                job.corrupted || job.devices.hasAnyErred() || job.world.sharedDevice.justifiesDoubtIn(job),
                () -> job.id + " doubts its state although nothing is wrong with it");
        require(
                job.devices.hasWrongDevice()
                        || job.devices.nanSlot >= 0
                        || job.ledger.size() - trustedStep <= 2L * job.reference.spec.weightsDigestEvery() + 1,
                () -> "the doubt of " + job.id + " comes late");
    }
}
