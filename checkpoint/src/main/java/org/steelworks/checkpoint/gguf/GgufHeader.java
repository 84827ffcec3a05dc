package org.steelworks.checkpoint.gguf;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Builds the header of a GGUF v3 file: the metadata in insertion order, followed by the tensor directory. */
final class GgufHeader {

    private static final int MAGIC = 0x46554747;
    private static final int VERSION = 3;
    private static final int ALIGNMENT = 32;
    private static final int UINT32 = 4;
    private static final int INT32 = 5;
    private static final int FLOAT32 = 6;
    private static final int BOOL = 7;
    private static final int STRING = 8;
    private static final int ARRAY = 9;

    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private long keyCount;

    /** The number of zero bytes that follow a header or tensor of this size. */
    static int padding(long bytes) {
        return Math.floorMod(-bytes, ALIGNMENT);
    }

    /** Stores an {@code Integer} as int32, a {@code Double} as float32, and any other value as text. */
    void put(String key, Object value) {
        if (value instanceof Integer integer) {
            key(key, INT32);
            writeInt32(integer);
        } else if (value instanceof Double number) {
            putFloat(key, number);
        } else {
            putString(key, value.toString());
        }
    }

    void putUint32(String key, int value) {
        key(key, UINT32);
        writeInt32(value);
    }

    void putFloat(String key, double value) {
        key(key, FLOAT32);
        writeInt32(Float.floatToRawIntBits((float) value));
    }

    void putBoolean(String key, boolean value) {
        key(key, BOOL);
        body.write(value ? 1 : 0);
    }

    void putString(String key, String value) {
        key(key, STRING);
        writeString(value);
    }

    void putStrings(String key, List<String> values) {
        writeArrayHeader(key, STRING, values.size());
        values.forEach(this::writeString);
    }

    void putBooleans(String key, List<Boolean> values) {
        writeArrayHeader(key, BOOL, values.size());
        values.forEach(value -> body.write(value ? 1 : 0));
    }

    void putFloats(String key, List<Float> values) {
        writeArrayHeader(key, FLOAT32, values.size());
        values.forEach(value -> writeInt32(Float.floatToRawIntBits(value)));
    }

    void putIntegers(String key, List<Integer> values) {
        writeArrayHeader(key, INT32, values.size());
        values.forEach(this::writeInt32);
    }

    /** Appends the directory and returns the padded header. The builder must not be used afterwards. */
    ByteBuffer finish(List<GgufTensor> tensors) {
        long offset = 0;
        for (GgufTensor tensor : tensors) {
            writeString(tensor.name());
            writeInt32(tensor.shape().rank());
            for (int axis = tensor.shape().rank() - 1; axis >= 0; axis--) {
                writeInt64(tensor.shape().extent(axis));
            }
            writeInt32(tensor.type().code());
            writeInt64(offset);
            offset += tensor.bytes() + padding(tensor.bytes());
        }
        int size = 2 * Integer.BYTES + 2 * Long.BYTES + body.size();
        return ByteBuffer.allocate(size + padding(size))
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(MAGIC)
                .putInt(VERSION)
                .putLong(tensors.size())
                .putLong(keyCount)
                .put(body.toByteArray())
                .clear();
    }

    private void writeArrayHeader(String key, int type, int length) {
        key(key, ARRAY);
        writeInt32(type);
        writeInt64(length);
    }

    private void key(String key, int type) {
        keyCount++;
        writeString(key);
        writeInt32(type);
    }

    private void writeString(String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        writeInt64(bytes.length);
        body.writeBytes(bytes);
    }

    private void writeInt64(long value) {
        writeInt32((int) value);
        writeInt32((int) (value >>> Integer.SIZE));
    }

    private void writeInt32(int value) {
        for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
            body.write(value >>> shift);
        }
    }
}
