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
    void shouldStopAfter64TrialsOrAFifthOfASecond() {
        OnDevice.run(library -> {
            assertThat(trials(library, 1_000)).isEqualTo(64);
            assertThat(trials(library, 50_000_000)).isEqualTo(4);
        });
    }

    private static long trials(KernelLibrary library, long trialNs) {
        AtomicLong readings = new AtomicLong();
        GemmRate.measure(library, TrainSpec.Precision.FP32, () -> readings.incrementAndGet() * trialNs);
        return readings.get() - 1;
    }
}
