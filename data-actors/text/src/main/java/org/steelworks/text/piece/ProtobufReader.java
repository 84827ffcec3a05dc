package org.steelworks.text.piece;

import java.util.Arrays;

/**
 * Iterates over the fields of one message in the Protocol Buffers wire format. Fields that the caller does not read are
 * skipped, so unknown fields are harmless.
 */
final class ProtobufReader {
    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int DELIMITED = 2;
    private static final int FIXED32 = 5;

    private final byte[] bytes;
    private final int end;
    private int position;
    private int fieldNumber;
    private int wireType;
    private long value;
    private int start;

    ProtobufReader(byte[] bytes) {
        this(bytes, 0, bytes.length);
    }

    private ProtobufReader(byte[] bytes, int from, int to) {
        this.bytes = bytes;
        this.position = from;
        this.end = to;
    }

    /** Advances to the next field, which the accessors then refer to. Returns false at the end of the message. */
    boolean advance() {
        if (position == end) {
            return false;
        }
        long tag = varint();
        fieldNumber = (int) (tag >>> 3);
        wireType = (int) (tag & 7);
        switch (wireType) {
            case VARINT -> value = varint();
            case FIXED64 -> skip(8);
            case FIXED32 -> skip(4);
            case DELIMITED -> {
                long length = varint();
                if (length < 0 || length > end - position) {
                    throw invalid("a field of " + length + " bytes reaches beyond its message");
                }
                skip((int) length);
            }
            default -> throw invalid("wire type " + wireType + " is unknown");
        }
        return true;
    }

    int fieldNumber() {
        return fieldNumber;
    }

    int intValue() {
        expect(VARINT);
        return (int) value;
    }

    boolean boolValue() {
        expect(VARINT);
        return value != 0;
    }

    float floatValue() {
        expect(FIXED32);
        return Float.intBitsToFloat((bytes[start] & 0xFF)
                | (bytes[start + 1] & 0xFF) << 8
                | (bytes[start + 2] & 0xFF) << 16
                | (bytes[start + 3] & 0xFF) << 24);
    }

    byte[] bytesValue() {
        expect(DELIMITED);
        return Arrays.copyOfRange(bytes, start, position);
    }

    ProtobufReader message() {
        expect(DELIMITED);
        return new ProtobufReader(bytes, start, position);
    }

    private void expect(int type) {
        if (wireType != type) {
            throw invalid("field " + fieldNumber + " has wire type " + wireType + ", expected " + type);
        }
    }

    private void skip(int length) {
        if (length > end - position) {
            throw invalid("it ends inside field " + fieldNumber);
        }
        start = position;
        position += length;
    }

    private long varint() {
        long result = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            if (position == end) {
                throw invalid("it ends inside a number");
            }
            byte b = bytes[position++];
            result |= (long) (b & 0x7F) << shift;
            if (b >= 0) {
                return result;
            }
        }
        throw invalid("a number has more than ten bytes");
    }

    private InvalidPieceModel invalid(String reason) {
        return new InvalidPieceModel("not a SentencePiece model: " + reason + " (byte " + position + ")");
    }
}
