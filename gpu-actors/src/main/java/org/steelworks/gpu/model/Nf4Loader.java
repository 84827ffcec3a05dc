package org.steelworks.gpu.model;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.agrona.BufferUtil;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.SharedReadOnlyBuffer;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.Nf4Levels;
import org.steelworks.gpu.plan.Nf4Plan;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * Loads a frozen model with the matrices of its layers in 4 bits. They are quantized as they are read, so no layer is
 * ever in memory in its original type. Their {@link MergedAdapter}s are kept beside them. Device thread only.
 */
public final class Nf4Loader {
    private static final int CHUNK_ELEMENTS = 1 << 18;

    /** Reads a model's original weights. */
    public interface Source {
        /** Passes all of a vector's values to the sink, in order, as little-endian fp32. The sink may change them. */
        void read(FlatVector vector, Consumer<ByteBuffer> sink) throws IOException;

        static Source of(ParameterTable table, LoraAdapter.ParameterReader reader) {
            ByteBuffer chunk = AlignedBuffers.allocate(DType.F32, CHUNK_ELEMENTS);
            return (vector, sink) -> {
                for (ParameterPiece piece : table.pieces()) {
                    long length = piece.vector() == vector.ordinal() ? piece.length() : 0;
                    for (long done = 0; done < length; done += CHUNK_ELEMENTS) {
                        int bytes = (int) Math.min(CHUNK_ELEMENTS, length - done) * Float.BYTES;
                        reader.read(
                                piece.parameter(),
                                piece.first() + done,
                                chunk.clear().limit(bytes));
                        sink.accept(chunk.rewind());
                    }
                }
            };
        }
    }

    /** Provides the host memory in which a vector is kept. It may already have the values. */
    public interface Storage {
        Storage PRIVATE = (vector, bytes, filler) ->
                SharedReadOnlyBuffer.allocatePrivate(bytes, filler).bytes();

        ByteBuffer fill(FlatVector vector, long bytes, SharedReadOnlyBuffer.Filler filler) throws IOException;
    }

    private Nf4Loader() {}

    /**
     * Returns the weights, which the caller closes.
     *
     * @param table the model without an adapter
     * @param storage on a device with its own memory, used only for the vectors that stay on the host
     */
    public static DeviceVectors load(
            KernelLibrary library,
            ParameterTable table,
            DType matrixType,
            Source source,
            MergedAdapter.Reader adapters,
            Storage storage)
            throws IOException {
        List<Nf4Layout> layouts = Nf4Layout.of(table, matrixType);
        boolean onHost = library.memory().placement().sharesHostMemory();
        long maxBytes = layouts.stream().mapToLong(Nf4Layout::bytes).max().orElseThrow();
        ByteBuffer staging = ByteBuffer.allocateDirect(onHost ? 0 : Math.toIntExact(maxBytes));
        DeviceVectors weights = DeviceVectors.frozen(library, table, matrixType);
        try {
            DeviceTensor levels = weights.scope().own(Nf4Levels.table(library, weights.retain(Nf4Levels.memory())));
            List<DeviceTensor> hostEmbeddings = new ArrayList<>();
            for (Nf4Layout layout : layouts) {
                LayerAdapters merged = LayerAdapters.read(table, layout.vector(), adapters);
                SharedReadOnlyBuffer.Filler filler =
                        into -> source.read(layout.vector(), merged.subtracting(new Nf4Encoder(layout, into)::put));
                ByteBuffer stored;
                boolean besideDevice = !onHost && Nf4Plan.staysOnHost(layout.vector());
                if (onHost || besideDevice) {
                    stored = weights.retain(storage.fill(layout.vector(), layout.bytes(), filler));
                } else {
                    stored = staging.slice(0, (int) layout.bytes()).order(ByteOrder.LITTLE_ENDIAN);
                    filler.fill(stored);
                }
                if (layout.blocks() > 0) {
                    weights.put(
                            layout.vector(),
                            merged.addingTo(
                                    Nf4Matrices.of(library, layout, stored, levels, weights.scope()),
                                    library,
                                    weights));
                } else if (besideDevice) {
                    hostEmbeddings.add(
                            weights.scope().own(library.view(stored, layout.keptType(), layout.keptElements())));
                } else {
                    weights.put(layout.vector(), stored);
                }
                DeviceProgress.advance();
            }
            if (!hostEmbeddings.isEmpty()) {
                weights.put(
                        (context, ids) -> library.kernel("rows_from_host").callWithList(hostEmbeddings, context, ids));
            }
            return weights;
        } catch (IOException | RuntimeException e) {
            weights.close();
            throw e;
        } finally {
            BufferUtil.free(staging);
        }
    }
}
