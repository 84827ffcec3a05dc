package org.steelworks.checkpoint.gguf;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A small GGUF file, read into memory. Only the values of f32 tensors can be decoded. */
public record GgufContents(Map<String, Object> metadata, Map<String, Tensor> tensors, ByteBuffer data) {

    /** The shape is in Hugging Face order. */
    public record Tensor(List<Integer> shape, int typeCode, int offset) {}

    public static GgufContents read(Path file) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        long tensorCount = in.position(8).getLong();
        long keyCount = in.getLong();
        Map<String, Object> metadata = new HashMap<>();
        for (long key = 0; key < keyCount; key++) {
            metadata.put(string(in), value(in, in.getInt()));
        }
        Map<String, Tensor> tensors = new HashMap<>();
        for (long tensor = 0; tensor < tensorCount; tensor++) {
            String name = string(in);
            List<Integer> shape = new ArrayList<>();
            for (int axes = in.getInt(); axes > 0; axes--) {
                shape.add(0, (int) in.getLong());
            }
            tensors.put(name, new Tensor(shape, in.getInt(), (int) in.getLong()));
        }
        in.position((in.position() + 31) / 32 * 32);
        return new GgufContents(metadata, tensors, in.slice().order(ByteOrder.LITTLE_ENDIAN));
    }

    /** A tensor's stored bytes, with its padding. */
    public byte[] bytes(String name) {
        int start = tensors.get(name).offset();
        int end = tensors.values().stream()
                .mapToInt(Tensor::offset)
                .filter(offset -> offset > start)
                .min()
                .orElse(data.limit());
        byte[] bytes = new byte[end - start];
        data.get(start, bytes);
        return bytes;
    }

    float[] values(String name) {
        Tensor tensor = tensors.get(name);
        float[] values = new float[tensor.shape().stream().reduce(1, Math::multiplyExact)];
        data.asFloatBuffer().get(tensor.offset() / Float.BYTES, values);
        return values;
    }

    private static Object value(ByteBuffer in, int type) {
        return switch (type) {
            case 4, 5 -> in.getInt();
            case 6 -> in.getFloat();
            case 7 -> in.get() != 0;
            case 8 -> string(in);
            case 9 -> {
                int elementType = in.getInt();
                List<Object> elements = new ArrayList<>();
                for (long left = in.getLong(); left > 0; left--) {
                    elements.add(value(in, elementType));
                }
                yield elements;
            }
            default -> throw new IllegalArgumentException("value type " + type);
        };
    }

    private static String string(ByteBuffer in) {
        byte[] bytes = new byte[(int) in.getLong()];
        in.get(bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
