package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.tensor.Shape;

/**
 * A model's parameters as its files have them. The table has an embedding for each layer, where transformers and
 * llama.cpp have one matrix with the layers' columns side by side. Other models are the same in both forms. Immutable.
 */
public final class JoinedEmbeddings {
    private static final int CHUNK_ELEMENTS = 1 << 18;

    private final ParameterTable table;
    private final List<Parameter> parts;
    private final Map<String, Integer> layers = new HashMap<>();
    private final Optional<Parameter> matrix;

    public JoinedEmbeddings(ParameterTable table) {
        this.table = table;
        this.parts = IntStream.range(0, table.spec().layers())
                .mapToObj(layer -> table.find(LoraSpec.module(layer, ParameterTable.LAYER_EMBEDDING)))
                .filter(Objects::nonNull)
                .toList();
        parts.forEach(part -> layers.put(part.name(), layers.size()));
        this.matrix = parts.stream()
                .findFirst()
                .map(part -> new Parameter(
                        "model." + ParameterTable.LAYER_EMBEDDING,
                        Shape.of(part.shape().extent(0), part.shape().extent(1) * parts.size()),
                        part.vector(),
                        part.offset(),
                        part.init()));
    }

    /** The joined matrix, which is in no table. Empty if the layers have no embeddings. */
    public Optional<Parameter> matrix() {
        return matrix;
    }

    /** The table's parameters, with the joined matrix in place of its parts. */
    public List<Parameter> parameters() {
        return Stream.concat(
                        table.parameters().stream().filter(each -> layerOf(each).isEmpty()), matrix.stream())
                .toList();
    }

    /** The one of {@link #parameters} that holds a parameter of the table. */
    public Parameter stored(Parameter parameter) {
        return layerOf(parameter).isPresent() ? matrix.orElseThrow() : parameter;
    }

    /** The layer whose embedding this parameter is, or empty for any other parameter. */
    OptionalInt layerOf(Parameter parameter) {
        Integer layer = layers.get(parameter.name());
        return layer == null || !parts.get(layer).shape().equals(parameter.shape())
                ? OptionalInt.empty()
                : OptionalInt.of(layer);
    }

    /** Returns a source of {@link #parameters}, given one of the table's. */
    public WeightSource joining(WeightSource weights) {
        return weights.readingWith((parameter, first, out) -> {
            if (matrix.filter(parameter::equals).isPresent()) {
                join(weights, first, out);
            } else {
                weights.read(parameter, first, out);
            }
        });
    }

    /** Reads the same rows of every part in turn, which lets a {@link ColumnReader} read them only once. */
    private void join(WeightSource weights, long first, ByteBuffer out) throws IOException {
        int width = Math.toIntExact(parts.get(0).shape().extent(1));
        long rowLength = (long) width * parts.size();
        long end = first + out.remaining() / Float.BYTES;
        long endRow = (end + rowLength - 1) / rowLength;
        int chunkRows = (int) Math.min(Math.max(1, CHUNK_ELEMENTS / rowLength), endRow - first / rowLength);
        ByteBuffer rows = ByteBuffer.allocate(chunkRows * width * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (long firstRow = first / rowLength; out.hasRemaining() && firstRow < endRow; firstRow += chunkRows) {
            int count = (int) Math.min(chunkRows, endRow - firstRow);
            for (int layer = 0; layer < parts.size(); layer++) {
                weights.read(parts.get(layer), firstRow * width, rows.clear().limit(count * width * Float.BYTES));
                for (int row = 0; row < count; row++) {
                    long start = (firstRow + row) * rowLength + (long) layer * width;
                    long from = Math.max(start, first);
                    long to = Math.min(start + width, end);
                    if (from < to) {
                        out.put(
                                out.position() + (int) (from - first) * Float.BYTES,
                                rows,
                                (row * width + (int) (from - start)) * Float.BYTES,
                                (int) (to - from) * Float.BYTES);
                    }
                }
            }
        }
        out.position(out.limit());
    }
}
