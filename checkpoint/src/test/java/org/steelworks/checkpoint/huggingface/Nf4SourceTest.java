package org.steelworks.checkpoint.huggingface;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.Nf4;

class Nf4SourceTest {
    private static final int INPUTS = 70;
    private static final int OUTPUTS = 45;

    private final Random random = new Random(1);

    private float[] noise(int count, float size) {
        float[] values = new float[count];
        for (int i = 0; i < count; i++) {
            values[i] = size * (float) random.nextGaussian();
        }
        return values;
    }

    /** Blocks cross the rows, and the last one is incomplete. The ranges begin and end anywhere in a block. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldGiveEveryRangeTheValuesOfTheWholeMatrix(boolean hasAdapters) throws IOException {
        ParameterTable table = ParameterTable.of(ModelSpec.builder()
                .vocabSize(3)
                .hiddenSize(INPUTS)
                .layers(1)
                .maxPositions(8)
                .heads(1, 1)
                .feedForward(FeedForwardSpec.swiGlu(OUTPUTS))
                .build());
        Parameter matrix = table.find("model.layers.0.mlp.up_proj.weight");
        float[] stored = noise(INPUTS * OUTPUTS, 1);
        float[] expected = stored.clone();
        Nf4.round(FloatBuffer.wrap(expected));
        Optional<MergedAdapter> adapters = hasAdapters
                ? MergedAdapter.sum(Optional.of(merge(1, stored, expected)), Optional.of(merge(3, stored, expected)))
                : Optional.empty();
        WeightSource source = new Nf4Source(table, new WeightSource() {
            @Override
            public void read(Parameter parameter, long first, ByteBuffer out) {
                for (int i = (int) first; out.hasRemaining(); i++) {
                    out.putFloat(stored[i]);
                }
            }

            @Override
            public Optional<MergedAdapter> mergedAdapter(Parameter parameter) {
                return adapters;
            }
        });

        for (int length : new int[] {1, 63, 64, 65, 200, 1000, stored.length}) {
            ByteBuffer bytes = ByteBuffer.allocate(stored.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            for (int first = 0; first < stored.length; first += length) {
                int end = Math.min(stored.length, first + length);
                source.read(matrix, first, bytes.limit(end * Float.BYTES).position(first * Float.BYTES));
            }
            float[] actual = new float[stored.length];
            bytes.clear().asFloatBuffer().get(actual);

            // Adding and subtracting an adapter rounds by 1e-7. A wrong level or scale errs by 0.01 or more.
            assertThat(actual).as("ranges of %d", length).containsExactly(expected, within(hasAdapters ? 1e-5f : 0));
        }
    }

    /** Adds a random adapter to the matrices. */
    private MergedAdapter merge(int rank, float[]... matrices) {
        float[] a = noise(rank * INPUTS, 0.3f);
        float[] b = noise(OUTPUTS * rank, 0.3f);
        for (float[] matrix : matrices) {
            for (int i = 0; i < matrix.length; i++) {
                for (int k = 0; k < rank; k++) {
                    matrix[i] += b[i / INPUTS * rank + k] * a[k * INPUTS + i % INPUTS];
                }
            }
        }
        return new MergedAdapter(rank, a, b);
    }
}
