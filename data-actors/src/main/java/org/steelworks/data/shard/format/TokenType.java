package org.steelworks.data.shard.format;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.stream.Collectors;

/** How a shard stores a token id, with the format's type code. All little-endian. */
public enum TokenType {
    UINT8(1, 1),
    INT8(2, 1),
    INT16(3, 2),
    INT32(4, 4),
    INT64(5, 8),
    UINT16(8, 2);

    /** Vocabularies below this size are stored in 16 bits. */
    static final int SHORT_VOCABULARY = 65_500;

    private final int code;
    private final int bytes;

    TokenType(int code, int bytes) {
        this.code = code;
        this.bytes = bytes;
    }

    /** Returns the type that the format uses for a vocabulary of this size. */
    public static TokenType forVocabulary(int size) {
        return size < SHORT_VOCABULARY ? UINT16 : INT32;
    }

    /** The type of a code found in file {@code name}. */
    static TokenType ofCode(int code, String name) throws InvalidShard {
        for (TokenType type : values()) {
            if (type.code == code) {
                return type;
            }
        }
        String known = Arrays.stream(values()).map(t -> t.code + " (" + t + ")").collect(Collectors.joining(", "));
        throw new InvalidShard(name + ", byte 15: token type code " + code + " is not an integer type; known are "
                + known + ". The file is damaged or holds no token ids: pack the text again");
    }

    /** The code in a shard's header. */
    public int code() {
        return code;
    }

    /** Bytes of one token id. */
    public int bytes() {
        return bytes;
    }

    /** Writes {@code id} at the buffer's position; the id must fit. */
    public void put(ByteBuffer into, int id) {
        switch (this) {
            case UINT8, INT8 -> into.put((byte) id);
            case INT16, UINT16 -> into.putShort((short) id);
            case INT32 -> into.putInt(id);
            case INT64 -> into.putLong(id);
        }
    }

    /** Replaces the content of a buffer by the little-endian bytes of the first {@code count} ids, which must fit. */
    public void encode(int[] ids, int count, ByteBuffer into) {
        into.clear().limit(count * bytes).order(ByteOrder.LITTLE_ENDIAN);
        // Bulk copies of the types that packing writes are several times faster than writing each id.
        switch (this) {
            case INT32 -> into.asIntBuffer().put(ids, 0, count);
            case UINT16 -> {
                char[] narrow = new char[count];
                for (int i = 0; i < count; i++) {
                    narrow[i] = (char) ids[i];
                }
                into.asCharBuffer().put(narrow);
            }
            default -> {
                for (int i = 0; i < count; i++) {
                    put(into, ids[i]);
                }
            }
        }
        into.rewind();
    }

    /**
     * Reads {@code count} IDs from byte {@code at} of a little-endian buffer. Throws if an ID does not fit in an int.
     */
    public void get(ByteBuffer from, int at, int[] into, int offset, int count) {
        switch (this) {
            case UINT8 -> {
                for (int i = 0; i < count; i++) {
                    into[offset + i] = from.get(at + i) & 0xFF;
                }
            }
            case INT8 -> {
                for (int i = 0; i < count; i++) {
                    into[offset + i] = from.get(at + i);
                }
            }
            case INT16 -> {
                for (int i = 0; i < count; i++) {
                    into[offset + i] = from.getShort(at + 2 * i);
                }
            }
            case UINT16 -> {
                for (int i = 0; i < count; i++) {
                    into[offset + i] = from.getShort(at + 2 * i) & 0xFFFF;
                }
            }
            case INT32 -> {
                for (int i = 0; i < count; i++) {
                    into[offset + i] = from.getInt(at + 4 * i);
                }
            }
            case INT64 -> {
                for (int i = 0; i < count; i++) {
                    into[offset + i] = Math.toIntExact(from.getLong(at + 8 * i));
                }
            }
        }
    }
}
