package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Tests bf16 gradient reduction. Over every transport, a multi-worker run must be bit-identical to a single-worker run.
 */
@Timeout(300)
class Bfloat16ReductionTest {
    private static final RunSetup BF16_SETUP = setup(TrainSpec.ReduceDtype.BF16);
    private static Result singleWorker;

    private record Result(List<Decision> decisions, Digest128 state) {}

    @BeforeAll
    static void trainSingleWorkerBaseline() throws Exception {
        try (LocalRun run = new LocalRun(BF16_SETUP, 1, 1)) {
            singleWorker = finish(run);
        }
    }

    @Test
    void shouldStayCloseToFp32() throws Exception {
        try (LocalRun run = new LocalRun(setup(TrainSpec.ReduceDtype.FP32), 1, 1)) {
            Result fp32 = finish(run);
            assertThat(singleWorker.state).isNotEqualTo(fp32.state);
            for (int step = 0; step < fp32.decisions.size(); step++) {
                // an element is rounded five times, each time by up to 0.4 %
                assertThat(singleWorker.decisions.get(step).gradNorm())
                        .isCloseTo(fp32.decisions.get(step).gradNorm(), withinPercentage(2));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 1, true", "3, 3, true", "3, 2, false"})
    void shouldBeBitIdenticalOnOneMachine(int workers, int replicas, boolean sharedMemory) throws Exception {
        try (LocalRun run = new LocalRun(BF16_SETUP, workers, replicas, sharedMemory)) {
            assertThat(finish(run)).isEqualTo(singleWorker);
        }
    }

    /** Each machine has two workers, so a relay adds up their partial gradient sums. */
    @ParameterizedTest
    @CsvSource({"true, 2", "false, 4"})
    void shouldBeBitIdenticalAcrossMachinesWhenAWorkerIsLost(boolean tcp, int replicas) throws Exception {
        try (LocalRun run = LocalRun.overNetwork(BF16_SETUP, 4, replicas, 2, Map.of("steel.aeron.tcp", tcp))) {
            run.runUntil(4);
            run.kill(1, 1);
            assertThat(finish(run)).isEqualTo(singleWorker);
        }
    }

    private static Result finish(LocalRun run) throws InterruptedException {
        run.runToEnd();
        return new Result(List.copyOf(run.decisions), run.stateDigest());
    }

    /** Creates a setup with seven leaves and odd bucket lengths. */
    private static RunSetup setup(TrainSpec.ReduceDtype reduceDtype) {
        ModelSpec base = ModelSpec.builder()
                .vocabSize(61)
                .hiddenSize(16)
                .layers(3)
                .maxPositions(16)
                .heads(4, 2)
                .feedForward(FeedForwardSpec.swiGlu(23))
                .build();
        TrainSpec train = TrainSpec.builder()
                .steps(16)
                .globalBatch(7)
                .microBatch(1)
                .optimizer(new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of(), 1.0))
                .seed(7)
                .ignoreIndex(60)
                .loss(new TrainSpec.Loss(TrainSpec.Loss.Normalize.TOKEN, 0, 0, 1))
                .reduceDtype(reduceDtype)
                .build();
        return new RunSetup(
                new RunId("sums"), base.withLora(LoraSpec.allLinear(base, 3, 6)), train, 12, "", "", 1000, 0);
    }
}
