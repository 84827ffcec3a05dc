package org.steelworks.gpu.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;

class GemmRateTest {
    @Test
    void shouldUseTheFastestMatmul() {
        AtomicLong nowNs = new AtomicLong();
        AtomicLong call = new AtomicLong();
        OnDevice.run(library -> {
            // by this clock, one matmul takes 1 ms and the others 5 ms
            double rate = GemmRate.measure(
                    library,
                    TrainSpec.Precision.FP32,
                    () -> nowNs.addAndGet(call.incrementAndGet() == 8 ? 1_000_000 : 5_000_000));

            // 256 cubed multiply-adds in a millisecond
            assertThat(rate).isEqualTo(2.0 * 256 * 256 * 256 / 1_000_000 * 1e9);
        });
    }

    @Test
    void shouldMeasureAPlausibleRateOnOneCpuCore() {
        OnDevice.run(library -> {
            double rate = GemmRate.measure(library, TrainSpec.Precision.FP32, System::nanoTime);

            // from a slow core without SIMD to 64 fp32 FMAs per cycle at 6 GHz
            assertThat(rate).isBetween(1e8, 1e12);
        });
    }
}
