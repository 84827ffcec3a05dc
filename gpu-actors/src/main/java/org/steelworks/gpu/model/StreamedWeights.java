package org.steelworks.gpu.model;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.HostCopy;
import org.steelworks.gpu.kernel.KernelLibrary;

/**
 * Loads a model in fp32 for a single pass on the CPU. A layer's matrices and the rows of its own embedding are read when
 * the pass needs them, so the model need not fit into memory. Device thread only.
 */
public final class StreamedWeights {
    private StreamedWeights() {}

    /** The memory that the weights take: the embedding, the head and one layer. */
    public static long bytes(ParameterTable table) {
        long kept = table.vectors().stream()
                .filter(vector -> !isStreamed(table, vector) && vector.kind() != VectorKind.LOOKUP)
                .mapToLong(FlatVector::length)
                .sum();
        return (kept + largestLayer(table)) * Float.BYTES;
    }

    /**
     * Returns the weights, which the caller closes. A pass throws {@link UncheckedIOException} if the reader fails.
     *
     * @param table the model without an adapter
     */
    public static DeviceVectors open(KernelLibrary cpu, ParameterTable table, LoraAdapter.ParameterReader reader)
            throws IOException {
        DeviceVectors weights = DeviceVectors.frozen(cpu, table, DType.F32);
        try {
            ByteBuffer layer = weights.retain(AlignedBuffers.allocate(DType.F32, largestLayer(table)));
            for (FlatVector vector : table.vectors()) {
                if (isStreamed(table, vector)) {
                    weights.put(vector, () -> {
                        try {
                            return cpu.view(read(table, reader, vector, layer), DType.F32, vector.length());
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    });
                } else if (vector.kind() != VectorKind.LOOKUP) {
                    ByteBuffer kept = weights.retain(AlignedBuffers.allocate(DType.F32, vector.length()));
                    weights.put(vector, read(table, reader, vector, kept));
                }
            }
            if (table.spec().blocks().layerInputs() != null) {
                weights.put((context, ids) -> {
                    ByteBuffer rows = readRows(table, reader, HostCopy.longs(cpu, ids));
                    return cpu.view(weights.retain(rows), DType.F32, context.shape());
                });
            }
            return weights;
        } catch (IOException | RuntimeException e) {
            weights.close();
            throw e;
        }
    }

    /** Returns the tokens' rows of the layers' own embeddings, as [tokens, layers, width]. */
    private static ByteBuffer readRows(ParameterTable table, LoraAdapter.ParameterReader reader, long[] ids) {
        List<Parameter> embeddings = table.parameters().stream()
                .filter(parameter -> table.vectors().get(parameter.vector()).kind() == VectorKind.LOOKUP)
                .toList();
        long width = embeddings.get(0).shape().extent(1);
        int rowBytes = Math.toIntExact(width * Float.BYTES);
        ByteBuffer rows = AlignedBuffers.allocate(DType.F32, width * ids.length * embeddings.size());
        try {
            for (int layer = 0; layer < embeddings.size(); layer++) {
                for (int token = 0; token < ids.length; token++) {
                    ByteBuffer row = rows.slice((token * embeddings.size() + layer) * rowBytes, rowBytes);
                    reader.read(embeddings.get(layer), ids[token] * width, row.order(ByteOrder.LITTLE_ENDIAN));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return rows;
    }

    private static boolean isStreamed(ParameterTable table, FlatVector vector) {
        return vector.kind() == VectorKind.MATMUL && vector.section() > 0 && vector.section() < table.sections() - 1;
    }

    private static long largestLayer(ParameterTable table) {
        return table.vectors().stream()
                .filter(vector -> isStreamed(table, vector))
                .mapToLong(FlatVector::length)
                .max()
                .orElseThrow();
    }

    private static ByteBuffer read(
            ParameterTable table, LoraAdapter.ParameterReader reader, FlatVector vector, ByteBuffer memory)
            throws IOException {
        ByteBuffer values =
                memory.slice(0, Math.toIntExact(vector.length() * Float.BYTES)).order(ByteOrder.LITTLE_ENDIAN);
        Nf4Loader.Source.of(table, reader).read(vector, values::put);
        return values.flip();
    }
}
