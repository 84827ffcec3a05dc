package org.steelworks.ops.platform.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.WorkerId;
import org.steelworks.ops.platform.machine.GpuReadings.Load;

class GpuReadingsTest {
    private final GpuReadings readings = new GpuReadings();

    private static NodeFigures.Device gpu(double busy, long gib, GpuHealth health) {
        return new NodeFigures.Device("cuda", busy, 80L << 30, gib << 30, health);
    }

    @Test
    void shouldAverageTheUseAndTakeTheFullestMemoryOfTheWorkersGpus() {
        readings.add(SampleGpu.node("a", 1_000, gpu(0, 79, SampleGpu.HEALTHY), gpu(0.9, 30, SampleGpu.HEALTHY)));
        readings.add(SampleGpu.node("b", 1_000, gpu(0.5, 40, SampleGpu.HEALTHY)));

        // The slots of b share its only GPU.
        assertThat(readings.of(List.of(new WorkerId("a", 1), new WorkerId("b", 3)), 0, 2_000))
                .isEqualTo(new Load(0.7, 40));
    }

    @Test
    void shouldIgnoreAReadingThatIsStaleOrPrecedesTheWork() {
        readings.add(SampleGpu.node("a", 1_000, gpu(0.9, 30, SampleGpu.HEALTHY)));
        List<WorkerId> worker = List.of(new WorkerId("a", 0));

        assertThat(readings.of(worker, 1_000, 16_000)).isEqualTo(new Load(0.9, 30));
        assertThat(readings.of(worker, 1_000, 16_001)).isEqualTo(Load.UNKNOWN);
        assertThat(readings.of(worker, 1_001, 2_000)).isEqualTo(Load.UNKNOWN);
    }

    @Test
    void shouldNotTakeAnUnknownValueForZero() {
        GpuHealth instance = new GpuHealth("MIG-1", 0, null, null, null, null, null, null, null);
        readings.add(SampleGpu.node("hung", 0, gpu(0, 0, GpuHealth.unreadable("GPU-1", List.of(), "no answer"))));
        readings.add(SampleGpu.node("mig", 0, gpu(0, 5, instance)));
        readings.add(SampleGpu.node("cpu", 0));

        for (String node : List.of("hung", "cpu", "silent")) {
            assertThat(readings.of(List.of(new WorkerId(node, 0)), 0, 0)).isEqualTo(Load.UNKNOWN);
        }
        assertThat(readings.of(List.of(new WorkerId("mig", 0)), 0, 0)).isEqualTo(new Load(Double.NaN, 5));
    }
}
