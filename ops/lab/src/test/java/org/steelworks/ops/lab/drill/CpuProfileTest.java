package org.steelworks.ops.lab.drill;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CpuProfileTest {
    private static final ThreadMXBean CLOCK = ManagementFactory.getThreadMXBean();

    private static void burnCpu(double seconds) {
        long untilNs = CLOCK.getCurrentThreadCpuTime() + (long) (seconds * 1e9);
        while (CLOCK.getCurrentThreadCpuTime() < untilNs) {
            Thread.onSpinWait();
        }
    }

    @Test
    void shouldAttributeCpuTimeSinceTheStartToTheThreadsCategory() throws Exception {
        CompletableFuture<Double> measuredSeconds = new CompletableFuture<>();
        Runnable device = () -> {
            burnCpu(0.5);
            try (CpuProfile profile = new CpuProfile(() -> List.of(ProcessHandle.current()))) {
                burnCpu(0.3);
                measuredSeconds.complete(profile.seconds().get(CpuCategory.KERNELS));
            } catch (RuntimeException e) {
                measuredSeconds.completeExceptionally(e);
            }
        };
        new Thread(device, "steel-device").start();

        // The OS accounts CPU time in 10 ms ticks, and this thread also spends CPU time on reading the profile.
        assertThat(measuredSeconds.get()).isBetween(0.27, 0.75);
    }

    @Test
    void shouldClassifyTruncatedThreadNames() {
        assertThat(CpuCategory.of("C2 CompilerThre")).isEqualTo(CpuCategory.COMPILERS);
        assertThat(CpuCategory.of("/dev/shm/steel-")).isEqualTo(CpuCategory.DATA_PLANE);
        assertThat(CpuCategory.of("steel-worker-pe")).isEqualTo(CpuCategory.ACTORS);
        assertThat(CpuCategory.of("VM Thread")).isEqualTo(CpuCategory.OTHER);
    }
}
