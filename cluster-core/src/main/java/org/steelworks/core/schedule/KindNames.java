package org.steelworks.core.schedule;

import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.core.device.DeviceKind;

/**
 * Names kinds of device in a reason.
 *
 * @param capacity supplies the product names of CPUs, which a job's kind lacks
 * @param compared the kinds that the reader must be able to tell apart
 */
record KindNames(Capacity capacity, List<DeviceKind> compared) {
    private static final String OR = " / ";

    String of(DeviceKind kind) {
        if (!kind.hasGpu()) {
            return cpuName(kind);
        }
        return kind.equals(kind.gpu()) ? gpuName(kind) : gpuName(kind) + " + " + cpuName(kind);
    }

    String anyOf(List<DeviceKind> kinds) {
        return kinds.stream().map(this::of).collect(Collectors.joining(OR));
    }

    /** Lists each kind with the number of its workers. */
    String withWorkers(List<DeviceKind> kinds) {
        return kinds.stream()
                .map(kind -> capacity.workers(kind) + " × " + of(kind))
                .collect(Collectors.joining(", "));
    }

    private String cpuName(DeviceKind kind) {
        List<String> products =
                capacity.poolsOf(kind.cpu()).map(DeviceKind::cpuName).distinct().toList();
        return products.isEmpty() ? kind.cpuName() : String.join(OR, products);
    }

    private String gpuName(DeviceKind kind) {
        boolean ambiguous = compared.stream()
                .anyMatch(other ->
                        other.gpuName().equals(kind.gpuName()) && other.gpu().excludes(kind));
        return ambiguous ? kind.longGpuName() : kind.gpuName();
    }
}
