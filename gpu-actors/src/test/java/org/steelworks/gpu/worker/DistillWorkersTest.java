package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.DistillSetups;
import org.steelworks.gpu.fixture.TinyModels;

/** Tests bit-exact runs with a teacher, with real kernels, Aeron and state machines. */
@Tag("long")
@Timeout(300)
class DistillWorkersTest {
    @ParameterizedTest
    @CsvSource({
        "PRETRAIN, 0, false, BF16_MIXED",
        "SFT, 0, true, FP32",
        "SFT, 0.5, false, FP32",
        "SFT, 1, true, BF16_MIXED"
    })
    void threeWorkersWithKillsEndLikeOne(RunKind kind, double onPolicy, boolean lora, TrainSpec.Precision precision)
            throws Exception {
        ModelSpec base = TinyModels.smallDenseTable().spec();
        ModelSpec student = lora ? base.withLora(LoraSpec.allLinear(base, 2, 4)) : base;
        DistillSpec distill = new DistillSpec(TinyModels.withAllCores(), 0.75, 0.5, 2, onPolicy, 6, List.of(0));
        RunSetup setup = DistillSetups.of(kind, student, distill, precision, 2);

        List<Decision> decisions;
        Digest128 state;
        try (LocalRun one = new LocalRun(setup, 1, ClusterSpec.ALL)) {
            one.runToEnd();
            decisions = one.decisions;
            state = one.stateDigest();
        }
        try (LocalRun three = new LocalRun(setup, 3, 2)) {
            three.runUntil(2);
            three.kill(1, 1);
            three.runUntil(5);
            three.start(1, 2);
            three.runToEnd();

            assertThat(three.decisions).hasSize(12).isEqualTo(decisions);
            assertThat(three.stateDigest()).isEqualTo(state);
        }
    }
}
