package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.BufferUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.id.RunId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.InMemoryWeights;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;

/** Tests that training on a CPU with separate device memory is bit-identical to training directly in host memory. */
class SeparateDeviceMemoryTest {
    private static final int SEQUENCE_LENGTH = 12;
    private static final int STEPS = 3;

    /** A variant name suffix that adds an adapter. */
    static final String LORA = "+lora";
    /** Not a power of two, so that partial sums are pending on several levels of the reduction tree. */
    private static final int LEAVES = 5;

    private static final int MICRO_BATCH = 2;
    private static final int ACCUMULATE = 2;

    static Stream<Arguments> runs() {
        return Stream.of(
                        "raw_raw_gqa2",
                        "softmoe_v1_raw",
                        "softmoe_v2_raw_slots2",
                        "softmoe_v3_senet",
                        "tied",
                        "raw_raw_gqa2" + LORA)
                .flatMap(variant ->
                        Stream.of(TrainSpec.Precision.values()).map(precision -> Arguments.of(variant, precision)));
    }

    @ParameterizedTest
    @MethodSource("runs")
    void shouldProduceIdenticalStepDecisionsAndWeights(String variant, TrainSpec.Precision precision) {
        assertSameOnBothPlacements(setup(variant, precision), SeparateDeviceMemoryTest::train);
    }

    @ParameterizedTest
    @MethodSource("runs")
    void shouldReportGradientSectionsOnlyWhenComplete(String variant, TrainSpec.Precision precision) {
        assertSameOnBothPlacements(setup(variant, precision), SeparateDeviceMemoryTest::captureReportedGradients);
    }

    @Test
    void shouldBeBitIdenticalWithBf16Reduction() {
        RunSetup plain = setup("softmoe_v3_senet", TrainSpec.Precision.BF16_MIXED);
        TrainSpec train = plain.train().withReduceDtype(TrainSpec.ReduceDtype.BF16);
        assertSameOnBothPlacements(
                new RunSetup(plain.run(), plain.model(), train, SEQUENCE_LENGTH, "", "", 1000, 0),
                SeparateDeviceMemoryTest::train);
    }

    /**
     * On a GPU, the host buffers for gradient sums (roots) stay pinned until the run ends, so allocating new ones would
     * leak.
     */
    @Test
    void shouldReuseHostGradientBuffersWhenTheLeafRangeChanges() {
        RunSetup setup = setup("raw_raw_gqa2", TrainSpec.Precision.FP32);
        OnDevice.run(host -> {
            try (RunDevice device = new RunDevice(
                    host,
                    OnDevice.withSeparateMemory(),
                    setup,
                    InMemoryWeights.of(setup),
                    BufferSource.PRIVATE,
                    null)) {
                Set<Long> addresses = new HashSet<>();
                for (int step = 1; step <= 6; step++) {
                    device.compute(
                            step,
                            step % 2 == 0 ? new LeafRange(0, 2) : new LeafRange(1, 3),
                            leaf -> randomTokenBlocks(setup, 0, leaf, MICRO_BATCH * ACCUMULATE),
                            () -> false,
                            (root, section) -> addresses.add(
                                    BufferUtil.address(device.roots().local(0, root))));
                }
                assertThat(addresses).hasSize(2);
            }
        });
    }

    /** Runs a scenario and returns the values to compare. */
    @FunctionalInterface
    private interface Scenario {
        List<Object> run(KernelLibrary host, KernelLibrary compute, RunSetup setup)
                throws IOException, InterruptedException;
    }

    private static void assertSameOnBothPlacements(RunSetup setup, Scenario scenario) {
        OnDevice.run(host -> {
            List<Object> expected = scenario.run(host, host, setup);
            assertThat(scenario.run(host, OnDevice.withSeparateMemory(), setup)).isEqualTo(expected);
        });
    }

    /**
     * Trains and returns the step decisions, the validation losses before and after each step, and the final weights.
     */
    static List<Object> train(KernelLibrary host, KernelLibrary compute, RunSetup setup)
            throws IOException, InterruptedException {
        long openTensorsBefore = compute.memory().openTensors();
        List<Object> observed = new ArrayList<>();
        try (RunDevice device =
                new RunDevice(host, compute, setup, InMemoryWeights.of(setup), BufferSource.PRIVATE, null)) {
            TrainStep trainer =
                    new TrainStep(device, StepSpecs.of(setup, device.memory().buckets()));
            trainer.load(Base.initial());
            observed.add(device.validationLoss(0, 0, randomTokenBlocks(setup, -1, 0, MICRO_BATCH), () -> false)
                    .loss());
            for (int step = 0; step < STEPS; step++) {
                int stepIndex = step;
                Decision decision = trainer.run(
                        step + 1, step, leaf -> randomTokenBlocks(setup, stepIndex, leaf, MICRO_BATCH * ACCUMULATE));
                assertThat(decision.apply()).isTrue();
                observed.add(decision);
                observed.add(device.validationLoss(0, 0, randomTokenBlocks(setup, -1, 1, MICRO_BATCH), () -> false)
                        .loss());
            }
            for (Bucket bucket : device.memory().buckets().buckets()) {
                observed.add(copy(device.memory().weight(bucket.ordinal())));
                observed.add(copy(device.memory().computeWeight(bucket.ordinal())));
            }
        }
        assertThat(compute.memory().openTensors()).isEqualTo(openTensorsBefore);
        return observed;
    }

    /**
     * Computes three different leaf ranges. Returns a copy of each section of each gradient sum (root), taken when the
     * section is reported as ready.
     */
    private static List<Object> captureReportedGradients(KernelLibrary host, KernelLibrary compute, RunSetup setup)
            throws IOException {
        List<Object> observed = new ArrayList<>();
        try (RunDevice device =
                new RunDevice(host, compute, setup, InMemoryWeights.of(setup), BufferSource.PRIVATE, null)) {
            List<List<Bucket>> sections =
                    device.memory().buckets().bySection(device.memory().table());
            for (Bucket bucket : device.memory().buckets().buckets()) {
                device.load(Base.initial(), bucket.ordinal(), true);
            }
            for (LeafRange range : List.of(new LeafRange(0, LEAVES), new LeafRange(1, 4), new LeafRange(0, 3))) {
                device.compute(
                        1,
                        range,
                        leaf -> randomTokenBlocks(setup, range.from(), leaf, MICRO_BATCH * ACCUMULATE),
                        () -> false,
                        (LeafTree.Node root, int section) -> {
                            observed.add(root);
                            for (Bucket bucket : sections.get(section)) {
                                observed.add(copy(device.roots().local(bucket.ordinal(), root)));
                            }
                        });
            }
        }
        return observed;
    }

    private static ByteBuffer copy(ByteBuffer bytes) {
        return ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
    }

    static int[] randomTokenBlocks(RunSetup setup, int step, int leaf, int sequences) {
        SplittableRandom random = new SplittableRandom(step * 100L + leaf);
        return IntStream.range(0, sequences * (SEQUENCE_LENGTH + 1))
                .map(i -> random.nextInt(setup.model().vocabSize()))
                .toArray();
    }

    static RunSetup setup(String variant, TrainSpec.Precision precision) {
        ModelSpec model = variant.equals("tied")
                ? TinyModels.tied(GoldenFiles.spec("raw_raw_gqa2"))
                : GoldenFiles.spec(variant.replace(LORA, ""));
        if (variant.endsWith(LORA)) {
            model = model.withLora(LoraSpec.allLinear(model, 3, 6));
        }
        TrainSpec train = TrainSpec.builder()
                .steps(STEPS)
                .globalBatch(LEAVES * MICRO_BATCH * ACCUMULATE)
                .microBatch(MICRO_BATCH)
                .accumulate(ACCUMULATE)
                .optimizer(new TrainSpec.Optimizer(1e-2, 0.9, 0.95, 1e-8, 0.05, List.of("*.bias"), 1.0))
                .schedule(new TrainSpec.Schedule(TrainSpec.Schedule.Shape.COSINE, 1, 0, 1))
                .precision(precision)
                .seed(7)
                .recomputeLayers(1)
                .build();
        return new RunSetup(new RunId("apart"), model, train, SEQUENCE_LENGTH, "", "", 1000, 0);
    }
}
