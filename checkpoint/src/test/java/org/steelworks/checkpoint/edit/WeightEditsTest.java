package org.steelworks.checkpoint.edit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Objects;
import java.util.function.LongToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.testkit.RandomWeights;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.family.ConfigEditRule;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;

class WeightEditsTest {
    private static final String SIZES = "'num_hidden_layers': 12, 'hidden_size': 4, 'intermediate_size': 4,"
            + " 'num_attention_heads': 1, 'num_key_value_heads': 1, 'vocab_size': 6, 'pad_token_id': 4";
    private static final String EMBEDDING = "model.embed_tokens.weight";

    private static ModelSpec model(String entries) {
        return ModelConfigReader.read(("{" + SIZES + ", " + entries + "}").replace('\'', '"'), "config.json");
    }

    private static WeightSource source(LongToDoubleFunction value) {
        return (parameter, first, out) -> {
            for (long index = first; out.hasRemaining(); index++) {
                out.putFloat((float) value.applyAsDouble(index));
            }
        };
    }

    private static float[] read(WeightSource source, ModelSpec model, String name, long first, int count)
            throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(count * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        source.read(Objects.requireNonNull(ParameterTable.of(model).find(name)), first, bytes);
        float[] values = new float[count];
        bytes.flip().asFloatBuffer().get(values);
        return values;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'model_type': 'llama'",
                "'model_type': 'mistral', 'sliding_window': 3",
                "'model_type': 'qwen2'",
                "'model_type': 'qwen3'",
                "'FFN_type': 'softmoe_v1', 'mlp_type': 'raw', 'mlp_div_ratio': 2, 'n_experts': 2",
                "'model_type': 'qwen3_5_text'",
                "'model_type': 'gemma3_text'",
                "'model_type': 'olmo2'",
                "'model_type': 'olmo3'",
                "'model_type': 'exaone4'",
                "'model_type': 'exaone4', 'sliding_window': null",
                "'model_type': 'phi3'",
                "'model_type': 'ministral3'",
                "'model_type': 'granite'",
                "'model_type': 'smollm3', 'use_sliding_window': true, 'sliding_window': 3",
                "'model_type': 'lfm2', 'full_attn_idxs': [3, 10]",
                "'model_type': 'lfm3'"
            })
    void keptLayersHaveTheirSettingsAndWeightsInTheExportedConfiguration(String family) throws IOException {
        ModelSpec whole = model(family);
        WeightSource names =
                (parameter, first, out) -> out.putInt(parameter.name().hashCode());
        for (List<Integer> kept : List.of(List.of(1, 3, 4, 5, 10), List.of(0), List.of(11))) {
            LayerSelection layers = LayerSelection.parse(kept.toString().replaceAll("[\\[\\]]", ""));
            ModelSpec pruned = layers.apply(whole);
            ModelSpec loaded = ModelFamilies.read(ModelFamilies.of(pruned).exportConfig(pruned));

            assertThat(loaded).isEqualTo(pruned);
            assertThat(loaded.layers()).isEqualTo(kept.size());
            for (int layer = 0; layer < kept.size(); layer++) {
                assertThat(loaded.layerType(layer)).isEqualTo(whole.layerType(kept.get(layer)));
                assertThat(loaded.windowOf(layer)).isEqualTo(whole.windowOf(kept.get(layer)));
                assertThat(loaded.ropeOf(layer)).isEqualTo(whole.ropeOf(kept.get(layer)));
            }
            WeightSource weights = layers.apply(whole, names);
            for (Parameter parameter : ParameterTable.of(loaded).parameters()) {
                String[] parts = parameter.name().split("\\.", -1);
                if (parts[1].equals("layers")) {
                    parts[2] = kept.get(Integer.parseInt(parts[2])).toString();
                }
                ByteBuffer read = ByteBuffer.allocate(Integer.BYTES);
                weights.read(parameter, 0, read);
                assertThat(read.getInt(0)).isEqualTo(String.join(".", parts).hashCode());
            }
        }
    }

    @Test
    void aPrunedWrapperLosesThePatternOfItsLayers() {
        String text = "{'model_type': 'gemma3', 'text_config': {'sliding_window_pattern': 3, " + SIZES + "}}";
        ObjectNode wrapper = (ObjectNode) CanonicalJson.read(text.replace('\'', '"'), "config.json");

        ObjectNode pruned = ConfigEditRule.apply(
                wrapper, LayerSelection.parse("2-3").apply(ModelFamilies.read(wrapper)), List.of(2, 3));

        assertThat(pruned.at("/text_config/layer_types")).hasToString("[\"full_attention\",\"sliding_attention\"]");
        assertThat(pruned.path("text_config").has("sliding_window_pattern")).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''|such as",
                "1,|such as",
                "-1|such as",
                "a|such as",
                "0-99999999999|such as",
                "3-1|out of order",
                "0-3,3|out of order",
                "5,1|out of order",
                "0-12|choose from 0-11"
            })
    void aWrongListIsRefused(String list, String message) {
        assertThatThrownBy(() -> LayerSelection.parse(list).apply(model("'model_type': 'llama'")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @Test
    void theMeanIsSummedInFp64AcrossChunks() throws IOException {
        // In fp32, the first sum would lose the index.
        WeightSource mean = new MeanWeights(
                List.of(source(index -> 0x1p40), source(index -> 3.0 * index), source(index -> -0x1p40)));
        int count = (3 << 18) + 3;

        float[] values = read(mean, model("'model_type': 'llama'"), EMBEDDING, 7, count);

        assertThat(IntStream.range(0, count)
                        .filter(index -> (int) values[index] != 7 + index)
                        .findFirst())
                .isEmpty();
    }

    @Test
    void newRowsReusePaddingAndThenGrowBothMatrices() throws IOException {
        ModelSpec model = model("'model_type': 'olmo2'");
        ExtendedRows rows = new ExtendedRows(
                model, source(index -> index), 4, List.of(new int[] {0, 1}, new int[] {3}, new int[] {0, 3, 3}));

        assertThat(rows.spec().vocabSize()).isEqualTo(7);
        assertThat(model.blocks().paddingRow()).isEqualTo(4);
        assertThat(rows.spec().blocks().paddingRow()).isEqualTo(-1);
        for (String name : List.of(EMBEDDING, "lm_head.weight")) {
            assertThat(read(rows, rows.spec(), name, 14, 13))
                    .containsExactly(14, 15, 2, 3, 4, 5, 12, 13, 14, 15, 8, 9, 10);
            assertThat(read(rows, rows.spec(), name, 25, 3)).containsExactly(9, 10, 11);
        }
    }

    @Test
    void anIdWithoutARowGetsTheMeanOfAllRows() throws IOException {
        ExtendedRows rows = new ExtendedRows(
                model("'model_type': 'gemma3_text'"), source(index -> index), 7, List.of(new int[] {1}));

        assertThat(read(rows, rows.spec(), EMBEDDING, 23, 9)).containsExactly(23, 10, 11, 12, 13, 4, 5, 6, 7);
    }

    @Test
    void aCommonStartIsMeasuredOnTheBeginningOfEachLayerMatrix() throws IOException {
        int sampled = 1 << 14;
        ParameterTable table = ParameterTable.of(model("'model_type': 'llama'").toBuilder()
                .layers(1)
                .feedForward(FeedForwardSpec.swiGlu(sampled))
                .build());
        RandomWeights one = new RandomWeights(1);
        RandomWeights other = new RandomWeights(2);
        WeightSource sameBeginning = (parameter, first, out) -> {
            for (long index = first; out.hasRemaining(); index++) {
                out.putFloat((index < sampled ? one : other).value(parameter.name(), index));
            }
        };

        // Attention has four matrices of 16 elements.
        assertThat(CommonStart.measure(table, one, sameBeginning)).isEqualTo(new CommonStart(1, 3 * sampled + 4 * 16));
        assertThat(CommonStart.measure(table, one, other).isAbsent()).isTrue();
    }
}
