package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.kernel.Bfloat16Matmuls;
import org.steelworks.gpu.kernel.KernelLibrary;

/** Checks that the comparison with fp32 raises no false alarm. The bf16 products are native on every CPU here. */
class GradientCheckTest {
    /** The tolerance is at least this many times the rounding error. */
    private static final double MARGIN = 3;

    @Test
    void shouldLeaveRoomForRoundingInEveryFamily() {
        assertSound(families(), 0);
    }

    @Test
    @Tag("long")
    void shouldLeaveRoomForRoundingInEveryFamilyAndKindOfRun() {
        IntStream.range(1, 5).forEach(shift -> assertSound(families(), shift));
    }

    /** These samples have twelve blocks of width 24, which amplify rounding errors to about the tolerance. */
    @ParameterizedTest
    @ValueSource(strings = {"gemma4_tied", "gemma4_bias"})
    void shouldNotBlameACpuForANarrowModelWithReaders(String name) {
        RealMicroBatch batch = ofKind(goldenModels().get(name), 3);
        OnDevice.run(cpu -> assertThat(SelfTest.reasonToUpcast(cpu.with(Bfloat16Matmuls.NATIVE), batch))
                .isEmpty());
    }

    private static Map<String, ModelSpec> goldenModels() {
        Map<String, ModelSpec> models = new LinkedHashMap<>();
        GoldenFiles.json("families/cases.json")
                .properties()
                .forEach(entry -> models.put(
                        entry.getKey(),
                        ModelConfigReader.read(entry.getValue().get("config").toString(), entry.getKey())));
        return models;
    }

    /** A sample of more than two layers needs this width for the margin. Real widths have errors below 3 %. */
    private static ModelSpec widened(ModelSpec model) {
        BlockSpec blocks = model.blocks().sharedKeys() == null
                ? model.blocks()
                : model.blocks().toBuilder()
                        .fullHeadSize(64)
                        .layerInputs(new BlockSpec.LayerInputs(64, 0))
                        .build();
        return model.toBuilder()
                .hiddenSize(96)
                .headSize(32)
                .feedForward(FeedForwardSpec.swiGlu(96))
                .blocks(blocks)
                .build();
    }

    static Map<String, ModelSpec> families() {
        Map<String, ModelSpec> models = goldenModels();
        models.replaceAll((name, model) -> LayerSamples.oneOfEachType(model).layers() > 2 ? widened(model) : model);
        SelfTestCase.all(BF16_MIXED)
                .forEach(test -> models.put(test.name(), test.table().spec().base()));
        // The keys' biases have no gradient without RoPE, and queries and keys have none in a window of one token.
        ModelSpec biased = models.get("qwen2");
        BlockSpec withoutRope =
                BlockSpec.builder().layersWithoutRope(List.of(0)).build();
        models.put("no RoPE", biased.toBuilder().blocks(withoutRope).build());
        models.put("window of one", biased.toBuilder().window(1).build());
        return models;
    }

    /** The floor must not hide a matrix whose gradient is entirely wrong. */
    @ParameterizedTest
    @EnumSource
    void shouldNoticeEachMatrix(BlockModels model) {
        OnDevice.run(cpu -> {
            for (int kind : new int[] {1, 4}) {
                RealMicroBatch.Result sound = ofKind(model.spec(), kind).reference(cpu, 0);
                sound.gradients().forEach((name, values) -> {
                    Map<String, float[]> lost = new HashMap<>(sound.gradients());
                    lost.put(name, new float[values.length]);
                    RealMicroBatch.Result wrong = new RealMicroBatch.Result(sound.digest(), sound.losses(), lost);
                    if (name.endsWith(".weight")) {
                        assertThat(SelfTestRule.describe(SelfTestRule.errors(wrong, sound), "fp32", BF16_MIXED))
                                .as(name)
                                .hasValueSatisfying(
                                        failure -> assertThat(failure).contains(name));
                    }
                });
            }
        });
    }

    /** @param shift selects the kind of run for each model */
    private static void assertSound(Map<String, ModelSpec> models, int shift) {
        OnDevice.run(cpu -> {
            int kind = shift;
            for (Map.Entry<String, ModelSpec> model : models.entrySet()) {
                String name = model.getKey() + ", kind " + kind % 5;
                assertSound(name, ofKind(model.getValue(), kind++ % 5), cpu.with(Bfloat16Matmuls.NATIVE), cpu);
            }
        });
    }

    static RealMicroBatch ofKind(ModelSpec model, int kind) {
        LoraSpec lora = LoraSpec.allLinear(model, 2, 32);
        ModelSpec trained =
                kind < 3 ? model : model.withLora(kind == 3 ? lora : lora.withBase(LoraSpec.BaseFormat.NF4));
        RealMicroBatch batch =
                RealMicroBatch.of(trained, BF16_MIXED, Arithmetic.NEWEST, 2, Math.min(48, model.maxPositions()));
        return switch (kind) {
            case 0 -> batch;
            case 1, 4 -> batch.with(SelfTestRows.EXAMPLES);
            case 2 ->
                batch.with(SelfTestRows.EXAMPLES)
                        .withTeacher(new DistillSpec(model, 0.5, 0.5, 2, 0, 1, List.of()), true);
            default -> batch.with(SelfTestRows.ANSWERS);
        };
    }

    /** Asserts that each result has a draw whose error is far below the tolerance. */
    static void assertSound(String name, RealMicroBatch batch, KernelLibrary tested, KernelLibrary reference) {
        double limit = SelfTestRule.tolerance(batch.precision()) / MARGIN;
        Map<String, Double> errors = new HashMap<>();
        for (int draw = 0; draw < GradientCheck.DRAWS; draw++) {
            SelfTestRule.errors(batch.compute(tested, draw), batch.reference(reference, draw))
                    .forEach((result, error) -> errors.merge(result, error, Math::min));
            if (Collections.max(errors.values()) < limit) {
                break;
            }
        }
        assertThat(errors)
                .as(name)
                .hasSizeGreaterThan(batch.table().parameters().size())
                .allSatisfy((result, error) -> assertThat(error).as(result).isLessThan(limit));
    }
}
