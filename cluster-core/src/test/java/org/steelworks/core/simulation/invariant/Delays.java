package org.steelworks.core.simulation.invariant;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.simulation.SimWorld;

/** Measures for how long a condition has held for each subject. A fault that may explain it restarts the measurement. */
final class Delays<K> {
    private final Map<K, Long> sinceNs = new HashMap<>();

    /** Returns for how many nanoseconds the condition has held in every call, or 0 if it does not hold. */
    long measure(SimWorld world, K subject, boolean holds) {
        if (!holds) {
            sinceNs.remove(subject);
            return 0;
        }
        return world.now() - Math.max(world.disturbedUntilNs(), sinceNs.computeIfAbsent(subject, key -> world.now()));
    }
}
