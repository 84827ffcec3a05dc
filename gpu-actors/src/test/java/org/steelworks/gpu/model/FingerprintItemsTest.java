package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;

class FingerprintItemsTest {
    static TrainSpec train(int microBatch) {
        return TrainSpec.builder()
                .steps(10)
                .globalBatch(64)
                .microBatch(microBatch)
                .accumulate(4)
                .optimizer(new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of(), 1))
                .schedule(new TrainSpec.Schedule(TrainSpec.Schedule.Shape.COSINE, 1, 0, 8))
                .seed(1)
                .build();
    }

    @Test
    void fingerprintIncludesTheMicroBatchShape() {
        OnDevice.run(library -> {
            Map<String, String> items =
                    FingerprintItems.of(library, GoldenFiles.spec("raw_raw"), train(2), null, 48, Arithmetic.V1);
            assertThat(items)
                    .containsEntry("micro_batch", "2x48")
                    .containsEntry("precision", "fp32")
                    .containsEntry("head.chunk_rows", "1024")
                    .containsKeys("libtorch", "cpu.capability", "threads", "kernels", "env.MKL_CBWR");
            assertThat(FingerprintItems.of(library, GoldenFiles.spec("raw_raw"), train(2), null, 48, Arithmetic.V1))
                    .isEqualTo(items);
            assertThat(FingerprintItems.of(library, GoldenFiles.spec("raw_raw"), train(4), null, 48, Arithmetic.V1))
                    .isNotEqualTo(items);
        });
    }
}
