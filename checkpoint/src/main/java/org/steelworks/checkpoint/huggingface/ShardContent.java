package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FloatConversion;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.core.model.Parameter;

/** Generates any byte range of an exported safetensors file on demand from a model's weights. */
final class ShardContent implements ExportFile.Content {
    /** Fills a buffer with a tensor's little-endian fp32 values from {@code first} on. */
    interface Values {
        void read(String tensor, long first, ByteBuffer out) throws IOException;
    }

    private final byte[] header;
    private final TreeMap<Long, SafetensorsHeader.Entry> tensors = new TreeMap<>();
    private final Values values;
    private final Map<String, SourceFolder.StoredTensor> copied;

    /**
     * @param parameters maps a tensor name in the file to its parameter
     * @param copied the tensors that are no parameters, and keep their bytes
     */
    ShardContent(
            SafetensorsHeader header,
            Function<String, Parameter> parameters,
            WeightSource weights,
            Map<String, SourceFolder.StoredTensor> copied) {
        this(header, (tensor, first, out) -> weights.read(parameters.apply(tensor), first, out), copied);
    }

    ShardContent(SafetensorsHeader header, Values values, Map<String, SourceFolder.StoredTensor> copied) {
        this.copied = copied;
        this.header = header.toBytes();
        this.values = values;
        header.entries().forEach(tensor -> tensors.put(header.dataStart() + tensor.begin(), tensor));
    }

    @Override
    public void read(long position, ByteBuffer out) throws IOException {
        for (long fileOffset = position; out.hasRemaining(); ) {
            Map.Entry<Long, SafetensorsHeader.Entry> tensor = tensors.floorEntry(fileOffset);
            long end = tensor == null
                    ? header.length
                    : tensor.getKey() + tensor.getValue().bytes();
            if (fileOffset >= end) {
                throw new IllegalArgumentException("byte " + fileOffset + " is past the end of the file");
            }
            int count = (int) Math.min(out.remaining(), end - fileOffset);
            ByteBuffer part = out.slice(out.position(), count).order(ByteOrder.LITTLE_ENDIAN);
            if (tensor == null) {
                part.put(header, (int) fileOffset, count);
            } else {
                read(tensor.getValue(), fileOffset - tensor.getKey(), part);
            }
            out.position(out.position() + count);
            fileOffset += count;
        }
    }

    private void read(SafetensorsHeader.Entry tensor, long offset, ByteBuffer out) throws IOException {
        if (copied.containsKey(tensor.name())) {
            copied.get(tensor.name()).read(offset, out);
            return;
        }
        ElementType type = tensor.type();
        long first = offset / type.bytes();
        if (type == ElementType.F32) {
            values.read(tensor.name(), first, out);
            return;
        }
        ByteBuffer fp32Values = ByteBuffer.allocate(out.remaining() / type.bytes() * Float.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN);
        values.read(tensor.name(), first, fp32Values);
        FloatConversion.narrow(type, fp32Values.flip(), out);
    }
}
