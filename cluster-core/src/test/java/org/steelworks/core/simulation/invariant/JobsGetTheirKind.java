package org.steelworks.core.simulation.invariant;

import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimSlot;

/** A job gets only the device that its recipe asks for. No run refuses a worker for its kind, unless its recipe lets it move. */
final class JobsGetTheirKind implements Invariant {
    @Override
    public void onOpened(SimJob job, SimSlot slot) {
        require(job.world.kinds.hasDevice(job, slot), () -> slot.id + " lacks the device that " + job.id + " asks for");
    }

    @Override
    public void onNotice(SimJob job, RunNotice notice) {
        require(
                !job.world.kinds.isRefusalForKind(job, notice) || job.world.kinds.mayMove(job),
                () -> job.id + " refuses " + notice.worker() + " for its kind");
    }
}
