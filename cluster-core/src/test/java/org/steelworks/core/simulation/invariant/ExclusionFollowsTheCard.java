package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.Optional;
import org.steelworks.core.simulation.SimSlot;
import org.steelworks.core.simulation.SimWorld;

/** An exclusion keeps the wrong device out under every worker's name. A new card under the old name is in service. */
final class ExclusionFollowsTheCard implements Invariant {
    /** The scheduler compares each node's copy with the record every 5 s. */
    private static final long LIMIT_NS = 20_000 * MS;

    private final Delays<SimSlot> outdated = new Delays<>();

    /** Only an operator lifts an exclusion. A journal that has gone back does not. */
    @Override
    public void onReadmitted(SimWorld world, SimSlot slot) {
        require(
                !world.sharedDevice.justifiesExclusionOf(slot) || world.sharedDevice.isHarmless(),
                () -> slot.id + " is readmitted with its wrong device");
    }

    @Override
    public void onTime(SimWorld world) {
        if (!world.sharedDevice.exists()) {
            return;
        }
        Optional<SimSlot> excluded = world.sharedDevice.slot().filter(slot -> world.sharedDevice.isExcludedFor(0));
        for (SimSlot slot : world.slots) {
            require(
                    outdated.measure(
                                    world,
                                    slot,
                                    slot.isExcluded() != excluded.equals(Optional.of(slot)),
                                    slot.disturbance.untilNs())
                            < LIMIT_NS,
                    () -> slot.id
                            + (slot.isExcluded()
                                    ? " stays excluded, but its device is not"
                                    : " serves with an excluded device"));
        }
    }
}
