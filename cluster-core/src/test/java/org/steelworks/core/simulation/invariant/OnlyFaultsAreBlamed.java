package org.steelworks.core.simulation.invariant;

import java.util.List;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimSlot;
import org.steelworks.core.simulation.SimWorld;

/** No healthy device is named as faulty or excluded, and no fast link is named as slow. */
final class OnlyFaultsAreBlamed implements Invariant {
    @Override
    public void onNotice(SimJob job, RunNotice notice) {
        if (notice.type() == RunNotice.Type.FAULTY) {
            require(
                    job.devices.isFaulty(WorkerId.parse(notice.worker()).slot()),
                    () -> "the healthy " + notice.worker() + " is blamed");
        } else if (notice.type() == RunNotice.Type.LINK_SLOW) {
            require(
                    job.world.links.wasLimited(notice.worker())
                            || notice.cause().is(ReasonCode.SLOW_PATH),
                    () -> "the fast link of " + notice.worker() + " is blamed");
        }
    }

    @Override
    public void onJobEvents(SimWorld world, List<JobEvent> events) {
        for (JobEvent event : events) {
            if (world.sharedDevice.exists()
                    && event instanceof JobEvent.DevicesChanged changed
                    && changed.change() instanceof DeviceEvent.Found found) {
                require(
                        world.sharedDevice.explains(found.finding()),
                        () -> "a healthy device is found wrong: " + found.finding());
            }
        }
    }

    @Override
    public void onExcluded(SimWorld world, SimSlot slot) {
        require(
                world.jobs.stream().anyMatch(job -> job.devices.isFaulty(slot.id.slot())),
                () -> "the healthy " + slot.id + " is excluded");
    }
}
