package org.steelworks.core.simulation.invariant;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.simulation.SimWorld;

/**
 * Measures for how long a condition has held for each subject. A fault of the control node restarts every measurement. Any
 * other fault restarts only those of the subjects that it affects.
 */
final class Delays<K> {
    private final Map<K, Long> sinceNs = new HashMap<>();

    /** Measures a delay that depends only on the control node. */
    long measure(SimWorld world, K subject, boolean holds) {
        return measure(world, subject, holds, 0);
    }

    /**
     * Returns for how many nanoseconds the condition has held in every call, or 0 if it does not hold.
     *
     * @param disturbedUntilNs the end of the last fault that has affected the subject
     */
    long measure(SimWorld world, K subject, boolean holds, long disturbedUntilNs) {
        if (!holds) {
            sinceNs.remove(subject);
            return 0;
        }
        long startNs = Math.max(sinceNs.getOrDefault(subject, world.now()), disturbedUntilNs);
        sinceNs.put(subject, startNs);
        return world.now() - Math.max(startNs, world.control.disturbance.untilNs());
    }
}
