package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.LinkedHashMap;
import java.util.Map;
import org.steelworks.core.run.RunEvent;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimSharedDevice;
import org.steelworks.core.simulation.SimWorld;

/** A verdict excludes the device at once, even on a full disk. The device then joins no other job. */
final class WrongDeviceIsExcluded implements Invariant {
    private static final long EXCLUSION_NS = 3000 * MS;
    /** A generation that was being formed at the time of the exclusion may still have the device. */
    private static final long FORMING_NS = 5_000 * MS;

    private final Map<SimJob, Long> verdictsNs = new LinkedHashMap<>();

    @Override
    public void onVerdict(SimJob job) {
        verdictsNs.putIfAbsent(job, job.world.now());
    }

    /** The verdict may end with its run, before the scheduler has it. */
    @Override
    public void onCrash(SimJob job) {
        verdictsNs.remove(job);
    }

    /** Only faults of the control node and of the device's own slot count. */
    private static long disturbedUntilNs(SimJob job) {
        return job.world.slots.stream()
                .filter(slot -> job.devices.isFaulty(slot.id.slot()))
                .mapToLong(slot -> slot.disturbance.untilNs())
                .reduce(job.world.control.disturbance.untilNs(), Math::max);
    }

    @Override
    public void onTime(SimWorld world) {
        verdictsNs.forEach((job, verdictNs) -> require(
                world.now() - verdictNs < EXCLUSION_NS
                        || world.slots.stream()
                                .anyMatch(slot -> job.devices.isFaulty(slot.id.slot()) && slot.isExcluded())
                        || !world.sharedDevice.excludesFaulty
                        || world.sharedDevice.isHarmless()
                        || disturbedUntilNs(job) > verdictNs - EXCLUSION_NS,
                () -> "the device that " + job.id + " blames is not excluded"));
        verdictsNs.values().removeIf(verdictNs -> world.now() - verdictNs >= EXCLUSION_NS);
    }

    @Override
    public void onRunEvent(SimJob job, RunEvent event) {
        SimSharedDevice device = job.world.sharedDevice;
        if (event instanceof RunEvent.GenerationFormed formed && device.isMemberOf(formed.plan())) {
            require(
                    !device.isExcludedFor(FORMING_NS) || job.devices.wasTouched(),
                    () -> "an excluded device joins " + job.id);
        }
    }
}
