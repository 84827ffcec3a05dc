package org.steelworks.core.schedule;

import java.util.Map;
import org.steelworks.core.device.DeviceKind;

/** Kinds of device. {@link #INTEL} and {@link #AMD} are the kinds of jobs, and {@link #XEON} and {@link #EPYC} of their slots. */
final class TestKinds {
    static final DeviceKind A10 = DeviceKind.ofGpu("NVIDIA A10", 72);
    static final DeviceKind A100 = DeviceKind.ofGpu("NVIDIA A100-SXM4-80GB", 108);
    static final DeviceKind H100 = DeviceKind.ofGpu("NVIDIA H100 80GB HBM3", 132);
    static final DeviceKind INTEL = cpu("GenuineIntel", "106");
    static final DeviceKind AMD = cpu("AuthenticAMD", "17");
    static final DeviceKind XEON = slot(INTEL, "Intel(R) Xeon(R) 8375C");
    static final DeviceKind EPYC = slot(AMD, "AMD EPYC 9654");

    /** Two A100 and four H100. Three of the six workers have each CPU. */
    static final Capacity MIXED = new Capacity(Map.of(A100.with(XEON), 2, H100.with(XEON), 1, H100.with(EPYC), 3), 9);

    private TestKinds() {}

    private static DeviceKind cpu(String vendor, String model) {
        return new DeviceKind(Map.of("cpu.vendor", vendor, "cpu.family", "6", "cpu.model", model));
    }

    static DeviceKind slot(DeviceKind cpu, String name) {
        return cpu.with(new DeviceKind(Map.of(DeviceKind.CPU_NAME, name)));
    }
}
