package org.steelworks.gpu.model;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.plan.Nf4Plan;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The {@link MergedAdapter}s of one vector in 4 bits. They stay on the host, so a device needs no more memory than for
 * the first QLoRA run.
 */
final class LayerAdapters {
    /** @param offset the position of the matrix in the vector */
    private record Placed(long offset, MergedAdapter adapter) {
        long end() {
            return offset + (long) adapter.outputs() * adapter.inputs();
        }
    }

    private final List<Placed> matrices = new ArrayList<>();

    private LayerAdapters() {}

    static LayerAdapters read(ParameterTable table, FlatVector vector, MergedAdapter.Reader reader) throws IOException {
        LayerAdapters adapters = new LayerAdapters();
        for (ParameterPiece piece : table.pieces()) {
            if (piece.vector() == vector.ordinal() && Nf4Layout.quantizes(table, piece.parameter())) {
                reader.mergedAdapter(piece.parameter())
                        .ifPresent(adapter -> adapters.matrices.add(new Placed(piece.offset(), adapter)));
            }
        }
        return adapters;
    }

    /** Returns a sink for the vector's fp32 values in order, which passes them on without the adapters. */
    Consumer<ByteBuffer> subtracting(Consumer<ByteBuffer> sink) {
        return new Consumer<>() {
            private long position;

            @Override
            public void accept(ByteBuffer bytes) {
                FloatBuffer values =
                        bytes.slice().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
                for (Placed matrix : matrices) {
                    long from = Math.max(position, matrix.offset);
                    long to = Math.min(position + values.limit(), matrix.end());
                    if (from < to) {
                        matrix.adapter.subtractFrom(
                                from - matrix.offset, values.slice((int) (from - position), (int) (to - from)));
                    }
                }
                position += values.limit();
                sink.accept(bytes);
            }
        };
    }

    /**
     * Returns matrices that add the adapters after each expansion.
     *
     * @param owner keeps the created tensors
     */
    LayerMatrices addingTo(LayerMatrices quantized, KernelLibrary library, DeviceVectors owner) {
        if (matrices.isEmpty()) {
            return quantized;
        }
        boolean onHost = library.memory().placement().sharesHostMemory();
        long chunk = Nf4Plan.chunkElements(onHost ? TrainSpec.Device.CPU : TrainSpec.Device.CUDA);
        long length = matrices.stream()
                .mapToLong(matrix -> (long) matrix.adapter.a().length + matrix.adapter.b().length)
                .sum();
        ByteBuffer memory = owner.retain(AlignedBuffers.allocate(DType.F32, length));
        FloatBuffer values = memory.asFloatBuffer();
        LongStream.Builder plan = LongStream.builder();
        for (Placed matrix : matrices) {
            MergedAdapter adapter = matrix.adapter;
            plan.add(matrix.offset)
                    .add(adapter.outputs())
                    .add(adapter.inputs())
                    .add(adapter.rank())
                    .add(Math.max(1, chunk / adapter.inputs()));
            values.put(adapter.a()).put(adapter.b());
        }
        DeviceTensor factors = owner.scope().own(library.view(memory, DType.F32, length));
        DeviceTensor steps =
                owner.scope().own(library.memory().integers(plan.build().toArray()));
        return () -> {
            try (TensorScope scope = new TensorScope()) {
                DeviceTensor vector = scope.own(quantized.expand());
                library.kernel("nf4_add_adapters").run(vector, factors, steps);
                return scope.release(vector);
            }
        };
    }
}
