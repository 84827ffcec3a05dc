package org.steelworks.ops.node.dashboard.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.platform.machine.GpuHealth;
import org.steelworks.ops.platform.machine.SampleGpu;

class NeedsAttentionTest {
    @Test
    void shouldFlagOnlyAbnormalGpus() {
        assertThat(List.of(SampleGpu.HEALTHY, gpu(null, null, null))).noneMatch(NeedsAttention::gpu);
        assertThat(List.of(
                        gpu(List.of(GpuHealth.Throttle.THERMAL), 0L, null),
                        gpu(null, 1L, null),
                        gpu(null, 0L, List.of(new GpuHealth.Xid(79, 1, 1))),
                        GpuHealth.unreadable("GPU-5a", null, "lost")))
                .allMatch(NeedsAttention::gpu);
    }

    private static GpuHealth gpu(
            @Nullable List<GpuHealth.Throttle> throttling,
            @Nullable Long uncorrected,
            @Nullable List<GpuHealth.Xid> xids) {
        return new GpuHealth("GPU-5a", 0, 60, throttling, null, uncorrected, xids, null, null);
    }
}
