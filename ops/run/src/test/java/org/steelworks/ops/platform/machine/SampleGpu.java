package org.steelworks.ops.platform.machine;

import java.util.List;

/** Readings for tests that need a GPU in a node's figures. */
public final class SampleGpu {
    /** A healthy GPU under full load, on which two programs were killed. */
    public static final GpuHealth HEALTHY = new GpuHealth(
            "GPU-5a",
            3,
            61,
            List.of(GpuHealth.Throttle.POWER_CAP),
            4L,
            0L,
            List.of(new GpuHealth.Xid(45, 2, 1000)),
            null,
            null);

    private SampleGpu() {}

    /** Returns the figures of a node with these GPUs, as they were received at a time. */
    public static NodeFigures node(String name, long heardMs, NodeFigures.Device... gpus) {
        return new NodeFigures(
                name,
                heardMs,
                1,
                8,
                0.5,
                2,
                1,
                List.of(),
                List.of(gpus),
                new Processors(false, 0, 0, 0),
                "0.1.0",
                "3f2a91bc",
                "0123456789ab",
                heardMs);
    }
}
