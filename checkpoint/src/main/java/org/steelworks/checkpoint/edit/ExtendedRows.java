package org.steelworks.checkpoint.edit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * A model with rows for new tokens, whose ids are consecutive. In each embedding and in an untied head, each such row
 * is the mean of the rows of the token's pieces. Padding rows are reused before the matrices grow. If the first id lies
 * beyond the matrices, each row before it is the mean of all rows. Not thread-safe.
 */
public final class ExtendedRows implements WeightSource {
    private final ParameterTable table;
    private final WeightSource weights;
    private final int firstId;
    private final List<int[]> pieces;
    private final Fp64Sum sum;

    /** @param pieces for each new token, the ids that its text had before */
    public ExtendedRows(ModelSpec model, WeightSource weights, int firstId, List<int[]> pieces) {
        this.table = ParameterTable.of(model);
        this.weights = weights;
        this.firstId = firstId;
        this.pieces = List.copyOf(pieces);
        BlockSpec.LayerInputs inputs = model.blocks().layerInputs();
        this.sum = new Fp64Sum(Math.max(model.hiddenSize(), inputs == null ? 0 : inputs.size()));
    }

    /** The architecture with the new rows. A new token's row is never the padding row, which would not be trained. */
    public ModelSpec spec() {
        ModelSpec model = table.spec();
        int vocabSize = Math.max(model.vocabSize(), firstId + pieces.size());
        BlockSpec.Builder blocks = model.blocks().toBuilder();
        if (isNew(model.blocks().paddingRow())) {
            blocks.paddingRow(-1);
        }
        BlockSpec.LayerInputs inputs = model.blocks().layerInputs();
        if (inputs != null) {
            int spareRows = Math.max(0, model.vocabSize() + inputs.spareRows() - vocabSize);
            blocks.layerInputs(new BlockSpec.LayerInputs(inputs.size(), spareRows));
        }
        return model.toBuilder().vocabSize(vocabSize).blocks(blocks.build()).build();
    }

    /** Whether an id is that of a new token. */
    public boolean isNew(int id) {
        return id >= firstId && id < firstId + pieces.size();
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        return weights.mergedAdapter(Objects.requireNonNull(table.find(matrix.name()), matrix.name()));
    }

    @Override
    public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
        Parameter source = Objects.requireNonNull(table.find(parameter.name()), parameter.name());
        if (source.shape().rank() != 2
                || table.isLayerMatrix(source)
                || source.name().equals(ParameterTable.CONTEXT_PROJECTION)) {
            weights.read(source, first, out);
            return;
        }
        int width = Math.toIntExact(source.shape().extent(1));
        int rows = Math.toIntExact(source.shape().extent(0));
        for (long offset = first; out.hasRemaining(); ) {
            int row = (int) (offset / width);
            boolean kept = row < rows && !isNew(row);
            long endRow = !kept ? row + 1 : row < firstId ? Math.min(firstId, rows) : rows;
            int count = (int) Math.min(endRow * width - offset, out.remaining() / Float.BYTES);
            ByteBuffer part = out.slice(out.position(), count * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            if (kept) {
                weights.read(source, offset, part);
            } else {
                sum.start(count);
                int terms = isNew(row) ? pieces.get(row - firstId).length : rows;
                for (int term = 0; term < terms; term++) {
                    long id = isNew(row) ? pieces.get(row - firstId)[term] : term;
                    sum.add(weights, source, id * width + offset % width);
                }
                sum.putMean(part);
            }
            out.position(out.position() + count * Float.BYTES);
            offset += count;
        }
    }
}
