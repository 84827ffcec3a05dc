package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.MuonSetups;
import org.steelworks.gpu.fixture.TinyModels;

/** Tests bit-exact Muon runs with real kernels, Aeron and state machines. The model has matrices of two buckets. */
@Timeout(300)
class MuonWorkersTest {
    private record Result(List<Decision> decisions, Digest128 state) {}

    @Test
    void shouldBeBitIdenticalForAnyWorkersAndReplicas() throws Exception {
        RunSetup setup = setup(3, TrainSpec.Precision.FP32, TrainSpec.ReduceDtype.FP32);
        Result baseline = run(setup, 1, ClusterSpec.ALL);
        for (int[] layout : new int[][] {{2, 1}, {2, 2}, {3, 1}, {3, 2}, {3, ClusterSpec.ALL}}) {
            assertThat(run(setup, layout[0], layout[1]))
                    .as("%d workers, %d replicas", layout[0], layout[1])
                    .isEqualTo(baseline);
        }
    }

    @Tag("long")
    @Test
    void shouldBeBitIdenticalUnderKills() throws Exception {
        assertSurvivesKills(setup(20, TrainSpec.Precision.FP32, TrainSpec.ReduceDtype.FP32), 2);
    }

    @Tag("long")
    @Test
    void shouldBeBitIdenticalUnderKillsInBf16() throws Exception {
        assertSurvivesKills(setup(20, TrainSpec.Precision.BF16_MIXED, TrainSpec.ReduceDtype.BF16), ClusterSpec.ALL);
    }

    /** The rows are longer than the window and than a chunk of the delta rule. */
    @Tag("long")
    @ParameterizedTest
    @CsvSource({"false, FP32", "true, BF16_MIXED"})
    void allCoresOfTheGeneralBlockAreBitIdenticalUnderKillsWithEitherOptimizer(
            boolean muon, TrainSpec.Precision precision) throws Exception {
        TrainSpec train = MuonSetups.train(muon ? MuonSpec.DEFAULT : null, precision, TrainSpec.Device.CPU);
        assertSurvivesKills(new RunSetup(new RunId("cores"), TinyModels.withAllCores(), train, 70, "", "", 1000, 0), 2);
    }

    @Tag("long")
    @ParameterizedTest
    @CsvSource({"true, FP32", "false, BF16_MIXED"})
    void packedExamplesOfTheGeneralBlockAreBitIdenticalUnderKills(boolean lora, TrainSpec.Precision precision)
            throws Exception {
        int length = 2 * TestSamples.LONGEST_EXAMPLE;
        ModelSpec base =
                TinyModels.withAllCores().toBuilder().maxPositions(length).build();
        ModelSpec model = lora ? base.withLora(LoraSpec.allLinear(base, 2, 4)) : base;
        TrainSpec train = MuonSetups.train(null, precision, TrainSpec.Device.CPU);
        ObjectiveSpec sft = new ObjectiveSpec(length, new ObjectiveSpec.Sft());
        assertSurvivesKills(new RunSetup(new RunId("packed"), model, train, length, "", "", 1000, 0, sft), 2);
    }

    /** These models add the norm places, gates, multipliers, fused projections and carried tensors. */
    @Tag("long")
    @ParameterizedTest
    @CsvSource({"DELTA_RULE, true", "WINDOWS, false", "CONVOLUTION, true", "CARRIED, true", "CARRIED, false"})
    void allOptionsOfTheGeneralBlockAreBitIdenticalUnderKills(BlockModels model, boolean muon) throws Exception {
        TrainSpec train =
                MuonSetups.train(muon ? MuonSpec.DEFAULT : null, TrainSpec.Precision.FP32, TrainSpec.Device.CPU);
        assertSurvivesKills(new RunSetup(new RunId("options"), model.spec(), train, 80, "", "", 1000, 0), 2);
    }

    private static void assertSurvivesKills(RunSetup setup, int replicas) throws Exception {
        Result baseline = run(setup, 1, ClusterSpec.ALL);
        try (LocalRun run = new LocalRun(setup, 3, replicas)) {
            run.runUntil(2);
            run.kill(1, 1);
            run.runUntil(7);
            run.start(1, 2);
            run.runUntil(16);
            run.kill(0, 1);
            assertThat(finish(run)).isEqualTo(baseline);
            assertThat(run.events)
                    .anyMatch(event -> event.contains("the new workers have received the training state"));
        }
    }

    private static Result run(RunSetup setup, int workers, int replicas) throws Exception {
        try (LocalRun run = new LocalRun(setup, workers, replicas)) {
            return finish(run);
        }
    }

    private static Result finish(LocalRun run) throws InterruptedException {
        run.runToEnd();
        return new Result(run.decisions, run.stateDigest());
    }

    private static RunSetup setup(int steps, TrainSpec.Precision precision, TrainSpec.ReduceDtype reduceDtype) {
        TrainSpec train = MuonSetups.train(MuonSpec.DEFAULT, precision, TrainSpec.Device.CPU)
                .withSteps(steps)
                .withReduceDtype(reduceDtype);
        return new RunSetup(new RunId("muon"), MuonSetups.LARGE, train, 2, "", "", 1000, 0);
    }
}
