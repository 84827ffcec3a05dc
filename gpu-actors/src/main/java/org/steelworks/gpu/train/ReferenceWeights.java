package org.steelworks.gpu.train;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Base;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.CommonBuffer;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Compute weights of the model that a run began with, which never change: one memory for all workers of a machine where there is room.
 * Device thread only.
 */
final class ReferenceWeights implements AutoCloseable {
    private final SteelDecoder decoder;
    private final FlatVectors like;
    private final BufferSource memory;
    private final List<CommonBuffer> buffers = new ArrayList<>();
    private DeviceVectors device;

    /** @param like compute weights of the same model, whose types these have, too */
    ReferenceWeights(SteelDecoder decoder, FlatVectors like, BufferSource memory) {
        this.decoder = decoder;
        this.like = like;
        this.memory = memory;
    }

    /** They are there once they are loaded. */
    DeviceVectors weights() {
        return device;
    }

    /** Reads them, the first time. */
    void load(StateSource source, BucketPlan plan) throws IOException {
        if (device != null) {
            return;
        }
        String beginning = source.beginning();
        for (FlatVector vector : like.table().vectors()) {
            int number = vector.ordinal();
            DType type = like.dtype(number);
            long bytes = vector.length() * type.bytes();
            CommonBuffer.Filler filler = into -> {
                for (Bucket bucket : plan.buckets()) {
                    if (bucket.vector() == number) {
                        read(source, bucket, type, into);
                    }
                }
            };
            buffers.add(
                    beginning.isEmpty()
                            ? CommonBuffer.alone(bytes, filler)
                            : memory.common(
                                    beginning + "-" + type.name().toLowerCase(Locale.ROOT) + "-" + number,
                                    bytes,
                                    filler));
        }
        DeviceVectors loaded = decoder.mirror(
                FlatVectors.like(like, buffers.stream().map(CommonBuffer::bytes).toList()));
        loaded.load();
        device = loaded;
    }

    private static void read(StateSource source, Bucket bucket, DType type, ByteBuffer vector) throws IOException {
        ByteBuffer into = vector.slice(
                        Math.toIntExact(bucket.offset() * type.bytes()),
                        Math.toIntExact((long) bucket.length() * type.bytes()))
                .order(vector.order());
        if (type == DType.F32) {
            source.read(Base.initial(), bucket, into, null, null);
        } else {
            ByteBuffer wide = AlignedBuffers.allocate(DType.F32, bucket.length());
            source.read(Base.initial(), bucket, wide.duplicate().order(wide.order()), null, null);
            Bfloat16.narrow(wide, into);
        }
    }

    @Override
    public void close() {
        if (device != null) {
            device.close();
        }
        buffers.forEach(CommonBuffer::close);
        buffers.clear();
    }
}
