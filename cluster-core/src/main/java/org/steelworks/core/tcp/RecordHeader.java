package org.steelworks.core.tcp;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;

/**
 * The start of a record, which carries a part of an item. All numbers are little-endian.
 *
 * <pre>
 *  0  i32 kind      4  i32 total     8  i32 offset   12  i32 length
 * 16  u64 run tag  24  i64 generation                32  i64 step
 * 40  i32 sender   44  i32 bucket   48  i32 level    52  i32 index    56  i32 leaf    60  u32 checksum
 * 64  encrypted: the tag of bytes 0..63; otherwise i64 number of the record, i64 CRC32C of bytes 0..71
 * </pre>
 *
 * A header is verified before its body is read, so that the body can go straight to the item's memory.
 *
 * @param total bytes of the item
 * @param offset where the body belongs in the item
 * @param length bytes of the item in the body
 * @param checksum CRC32C of the body; 0 if it is encrypted
 */
record RecordHeader(FrameKey key, int total, int offset, int length, int checksum) {
    private static final int FIELD_BYTES = 64;

    static final int LENGTH = FIELD_BYTES + RecordCipher.TAG_BYTES;

    /** The maximum body size. A body stays in the L2 cache between the socket call and the checksum or cipher. */
    static final int MAX_BODY = 256 << 10;

    boolean isLast() {
        return offset + length == total;
    }

    /**
     * @param sequenceNumber the record's sequence number on its connection
     * @param cipher the cipher that encrypted the body, or null
     */
    byte[] encode(long sequenceNumber, RecordCipher cipher) {
        ByteBuffer bytes = ByteBuffer.allocate(LENGTH).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putInt(key.kind().code()).putInt(total).putInt(offset).putInt(length);
        bytes.putLong(key.runTag()).putLong(key.generation()).putLong(key.step());
        bytes.putInt(key.sender()).putInt(key.bucket()).putInt(key.nodeLevel()).putInt(key.nodeIndex());
        bytes.putInt(key.leaf()).putInt(checksum);
        if (cipher == null) {
            bytes.putLong(sequenceNumber).putLong(crc(bytes.array()));
        } else {
            cipher.encryptHeader(bytes.array(), FIELD_BYTES);
        }
        return bytes.array();
    }

    /** @throws IOException if the header is invalid or does not have the expected sequence number */
    static RecordHeader decode(byte[] header, long sequenceNumber, RecordCipher cipher) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(cipher == null ? header : cipher.decryptHeader(sequenceNumber, header))
                .order(ByteOrder.LITTLE_ENDIAN);
        if (cipher == null
                && (bytes.getLong(FIELD_BYTES) != sequenceNumber
                        || bytes.getLong(FIELD_BYTES + Long.BYTES) != crc(header))) {
            throw new IOException("a record is damaged or out of order");
        }
        FrameKind kind = FrameKind.ofCode(bytes.getInt());
        int total = bytes.getInt();
        int offset = bytes.getInt();
        int length = bytes.getInt();
        boolean inBounds = offset >= 0 && length >= 0 && length <= MAX_BODY && (long) offset + length <= total;
        if (kind == null || !kind.bulk() || !inBounds) {
            throw new IOException("a record has an invalid kind or length");
        }
        FrameKey key = new FrameKey(
                kind,
                bytes.getLong(),
                bytes.getLong(),
                bytes.getLong(),
                bytes.getInt(),
                bytes.getInt(),
                bytes.getInt(),
                bytes.getInt(),
                bytes.getInt());
        return new RecordHeader(key, total, offset, length, bytes.getInt());
    }

    private static long crc(byte[] header) {
        CRC32C crc = new CRC32C();
        crc.update(header, 0, LENGTH - Long.BYTES);
        return crc.getValue();
    }

    /** The checksum of a body, from its position to its limit. The position does not change. */
    static int checksum(ByteBuffer body) {
        CRC32C crc = new CRC32C();
        crc.update(body.duplicate());
        return (int) crc.getValue();
    }
}
