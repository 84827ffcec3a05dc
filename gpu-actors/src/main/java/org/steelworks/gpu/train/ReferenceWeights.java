package org.steelworks.gpu.train;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Base;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.SharedReadOnlyBuffer;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.Nf4Loader;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

/**
 * The frozen compute weights of a model: the reference of DPO and GRPO, the base of LoRA, or a teacher.
 * The workers of a machine share one copy if shared memory suffices. A GPU worker keeps no host copy. Device thread
 * only.
 */
final class ReferenceWeights implements AutoCloseable {
    private final KernelLibrary library;
    private final SteelDecoder decoder;
    private final ParameterTable table;
    private final DType matrixType;
    private final BufferSource memory;
    private final List<SharedReadOnlyBuffer> buffers = new ArrayList<>();
    private DeviceVectors deviceWeights;

    ReferenceWeights(KernelLibrary library, SteelDecoder decoder, TrainSpec.Precision precision, BufferSource memory) {
        this.library = library;
        this.decoder = decoder;
        this.table = decoder.table().base();
        this.matrixType = precision == TrainSpec.Precision.BF16_MIXED ? DType.BF16 : DType.F32;
        this.memory = memory;
    }

    /** Returns the weights, or null before {@link #load}. */
    DeviceVectors weights() {
        return deviceWeights;
    }

    /** Loads the weights on the first call. */
    void load(StateSource runSource) throws IOException {
        if (deviceWeights != null) {
            return;
        }
        StateSource source = decoder.table().spec().hasLora() ? runSource.frozenBaseSource() : runSource;
        if (decoder.table().spec().hasNf4Base()) {
            deviceWeights = quantize(source);
            return;
        }
        DeviceVectors.Reader reader = reader(source);
        if (library.memory().placement() == Placement.CUDA) {
            deviceWeights = DeviceVectors.upload(library, table, matrixType, reader);
            return;
        }
        String weightsId = source.initialWeightsId();
        for (FlatVector vector : table.vectors()) {
            DType type = FlatVectors.type(vector, matrixType);
            share(weightsId, type.name(), vector, vector.length() * type.bytes(), into -> reader.read(vector, into));
        }
        DeviceVectors loaded = decoder.bindWithoutLoading(FlatVectors.filled(
                table,
                matrixType,
                buffers.stream().map(SharedReadOnlyBuffer::bytes).toList()));
        loaded.load();
        deviceWeights = loaded;
    }

    private ByteBuffer share(
            String weightsId, String format, FlatVector vector, long bytes, SharedReadOnlyBuffer.Filler filler)
            throws IOException {
        String name = weightsId + "-" + format.toLowerCase(Locale.ROOT) + "-" + vector.ordinal();
        SharedReadOnlyBuffer buffer = weightsId.isEmpty()
                ? SharedReadOnlyBuffer.allocatePrivate(bytes, filler)
                : memory.sharedReadOnly(name, bytes, filler);
        buffers.add(buffer);
        return buffer.bytes().duplicate().clear().order(ByteOrder.LITTLE_ENDIAN);
    }

    private DeviceVectors quantize(StateSource source) throws IOException {
        List<Bucket> buckets = BucketPlan.of(table).buckets();
        ByteBuffer scratch = AlignedBuffers.allocate(
                DType.F32, buckets.stream().mapToLong(Bucket::length).max().orElseThrow());
        String weightsId = source.initialWeightsId();
        return Nf4Loader.load(
                library,
                table,
                matrixType,
                (vector, sink) -> {
                    for (Bucket bucket : buckets) {
                        if (bucket.vector() == vector.ordinal()) {
                            ByteBuffer values = scratch.slice(0, bucket.length() * Float.BYTES);
                            source.read(
                                    Base.initial(), bucket, values.duplicate().order(scratch.order()), null, null);
                            sink.accept(values);
                        }
                    }
                },
                source::mergedAdapter,
                (vector, bytes, filler) -> share(weightsId, "nf4-" + matrixType.name(), vector, bytes, filler));
    }

    private DeviceVectors.Reader reader(StateSource source) {
        List<Bucket> buckets = BucketPlan.of(table).buckets();
        long maxLength = buckets.stream().mapToLong(Bucket::length).max().orElseThrow();
        ByteBuffer scratch = AlignedBuffers.allocate(DType.F32, matrixType == DType.F32 ? 0 : maxLength);
        return (vector, into) -> {
            for (Bucket bucket : buckets) {
                if (bucket.vector() == vector.ordinal()) {
                    read(source, bucket, FlatVectors.type(vector, matrixType), into, scratch);
                }
            }
        };
    }

    private static void read(StateSource source, Bucket bucket, DType type, ByteBuffer vector, ByteBuffer scratch)
            throws IOException {
        ByteBuffer into = vector.slice(
                        Math.toIntExact(bucket.offset() * type.bytes()),
                        Math.toIntExact((long) bucket.length() * type.bytes()))
                .order(vector.order());
        if (type == DType.F32) {
            source.read(Base.initial(), bucket, into, null, null);
        } else {
            ByteBuffer fp32Values =
                    scratch.slice(0, bucket.length() * Float.BYTES).order(scratch.order());
            source.read(Base.initial(), bucket, fp32Values.duplicate().order(fp32Values.order()), null, null);
            Bfloat16.narrow(fp32Values, into);
        }
    }

    @Override
    public void close() {
        if (deviceWeights != null) {
            deviceWeights.close();
        }
        buffers.forEach(SharedReadOnlyBuffer::close);
        buffers.clear();
    }
}
