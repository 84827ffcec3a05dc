package org.steelworks.ops.lab.drill;

import java.util.List;
import org.steelworks.core.spec.Keyed;

/** Classifies the CPU time of a node's or worker's thread by the thread's name. */
public enum CpuCategory implements Keyed {
    KERNELS("kernels", "steel-device", "steel-reduce", "steel-update"),
    /** The "/" prefix matches the thread of a shared Aeron media driver, which is named after the driver's folder. */
    DATA_PLANE("data plane", "steel-agent", "steel-tcp", "feed-", "/", "driver-", "sender", "receiver"),
    COMPILERS("JVM compilers", "C1 Compiler", "C2 Compiler"),
    /** Start-up time. The JVM's main thread, named "java", ends once the process has started. */
    START("start of processes", "java"),
    ACTORS("actors", "steel-pekko", "steel-worker"),
    OTHER("other");

    private final String label;
    private final List<String> prefixes;

    CpuCategory(String label, String... prefixes) {
        this.label = label;
        this.prefixes = List.of(prefixes);
    }

    /** @param thread the thread name, which Linux truncates to 15 characters */
    static CpuCategory of(String thread) {
        for (CpuCategory category : values()) {
            if (category.prefixes.stream().anyMatch(thread::startsWith)) {
                return category;
            }
        }
        return OTHER;
    }

    /** Returns the label for reports. */
    String label() {
        return label;
    }
}
