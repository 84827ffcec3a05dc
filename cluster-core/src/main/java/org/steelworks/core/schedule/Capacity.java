package org.steelworks.core.schedule;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.core.device.DeviceKind;

/**
 * What a cluster can grant.
 *
 * @param pools the number of workers with each kind of slot. Those without a GPU come first
 */
public record Capacity(Map<DeviceKind, Integer> pools, int maxRunning) {
    public Capacity {
        Map<DeviceKind, Integer> unordered = pools;
        pools = new LinkedHashMap<>();
        for (DeviceKind pool : unordered.keySet().stream()
                .sorted(Comparator.comparing(DeviceKind::hasGpu).thenComparing(DeviceKind::toString))
                .toList()) {
            pools.put(pool, unordered.get(pool));
        }
    }

    /** The pools that a job of this kind can use, and that have workers. */
    Stream<DeviceKind> poolsOf(DeviceKind kind) {
        return pools.keySet().stream().filter(pool -> kind.includes(pool) && pools.get(pool) > 0);
    }

    public int workers(DeviceKind kind) {
        int workers = 0;
        for (Map.Entry<DeviceKind, Integer> pool : pools.entrySet()) {
            workers += kind.includes(pool.getKey()) ? pool.getValue() : 0;
        }
        return workers;
    }
}
