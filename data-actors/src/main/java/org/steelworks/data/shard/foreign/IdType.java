package org.steelworks.data.shard.foreign;

import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.stream.Stream;

/** The integer types in which other tools store token ids. */
public enum IdType {
    INT8(1),
    UINT8(1),
    INT16(2),
    UINT16(2),
    INT32(4),
    UINT32(4),
    INT64(8),
    UINT64(8);

    private final int bytes;

    IdType(int bytes) {
        this.bytes = bytes;
    }

    /** Parses the value of {@code --token-type}. */
    public static IdType ofOption(String key) {
        return Stream.of(values())
                .filter(type -> type.key().equals(key))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("--token-type " + key
                        + " is not known: give uint16 or uint32, or another of NumPy's integer types"));
    }

    /** NumPy's name. */
    public String key() {
        return name().toLowerCase(Locale.ROOT);
    }

    public int bytes() {
        return bytes;
    }

    /** Returns all elements. A value that does not fit into an {@code int} is negative. */
    int[] getAll(ByteBuffer from) {
        int[] ids = new int[from.remaining() / bytes];
        // Bulk copies of the common types are several times faster than reading each element.
        switch (this) {
            case INT32, UINT32 -> from.asIntBuffer().get(ids);
            case UINT16 -> {
                char[] narrow = new char[ids.length];
                from.asCharBuffer().get(narrow);
                for (int i = 0; i < ids.length; i++) {
                    ids[i] = narrow[i];
                }
            }
            default -> {
                for (int i = 0; i < ids.length; i++) {
                    long id = get(from, i);
                    ids[i] = id == (int) id ? (int) id : -1;
                }
            }
        }
        return ids;
    }

    /** Returns the element with this index. A {@code uint64} above the largest {@code long} is negative. */
    long get(ByteBuffer from, int index) {
        return switch (this) {
            case INT8 -> from.get(index);
            case UINT8 -> from.get(index) & 0xFF;
            case INT16 -> from.getShort(2 * index);
            case UINT16 -> from.getShort(2 * index) & 0xFFFF;
            case INT32 -> from.getInt(4 * index);
            case UINT32 -> from.getInt(4 * index) & 0xFFFFFFFFL;
            case INT64, UINT64 -> from.getLong(8 * index);
        };
    }
}
