package org.steelworks.core.simulation.invariant;

import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimSlot;
import org.steelworks.core.simulation.SimWorld;

/**
 * A worker is blamed or excluded only while it has the wrong device, and only after that has turned wrong. No fast link is
 * named as slow.
 */
final class OnlyFaultsAreBlamed implements Invariant {
    @Override
    public void onNotice(SimJob job, RunNotice notice) {
        if (notice.type() == RunNotice.Type.FAULTY) {
            WorkerId blamed = WorkerId.parse(notice.worker());
            require(
                    job.world.sharedDevice.exists()
                            ? job.world.sharedDevice.justifiesBlameOf(job.workers.get(blamed))
                            : job.devices.hasErred(blamed.slot()),
                    () -> "the healthy " + notice.worker() + " is blamed");
        } else if (notice.type() == RunNotice.Type.LINK_SLOW) {
            // Two machines cannot tell whose link is slow, so the reason names both.
            Stream<String> named = notice.cause().is(ReasonCode.SLOW_PATH)
                    ? notice.cause().arguments().stream().limit(2).map(Reason::english)
                    : Stream.of(notice.worker());
            require(
                    named.anyMatch(job.world.links::wasLimited),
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
                world.sharedDevice.exists()
                        ? world.sharedDevice.justifiesExclusionOf(slot)
                        : world.jobs.stream().anyMatch(job -> job.devices.hasErred(slot.id.slot())),
                () -> "the healthy " + slot.id + " is excluded");
    }
}
