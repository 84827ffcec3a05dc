package org.steelworks.data.read.arrow;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.apache.commons.codec.digest.XXHash32;

/**
 * Decompresses an LZ4 frame of known size into an array. Arrow writes linked blocks, which lz4-java refuses and Commons
 * Compress reads very slowly.
 */
final class Lz4Frame {
    private static final int MAGIC = 0x184D2204;
    private static final int VERSION_AND_DICTIONARY_BITS = 0xC1;
    private static final int VERSION_1 = 0x40;
    private static final int HAS_BLOCK_CHECKSUMS = 0x10;
    private static final int HAS_CONTENT_SIZE = 0x08;
    private static final int HAS_CONTENT_CHECKSUM = 0x04;
    private static final int MIN_MATCH = 4;

    /** No compressed byte stands for more bytes than this. */
    private static final long MAX_EXPANSION = 255;

    private final ByteBuffer in;
    private final byte[] out;
    private int written;

    private Lz4Frame(byte[] frame, int length) {
        this.in = ByteBuffer.wrap(frame).order(ByteOrder.LITTLE_ENDIAN);
        this.out = new byte[length];
    }

    /** @throws IOException if the frame is damaged or does not hold exactly {@code length} bytes */
    static byte[] decompress(byte[] frame, int length) throws IOException {
        require(length <= MAX_EXPANSION * frame.length, "size");
        try {
            return new Lz4Frame(frame, length).readFrame();
        } catch (BufferUnderflowException e) {
            throw new IOException("the LZ4 frame is truncated", e);
        }
    }

    private byte[] readFrame() throws IOException {
        int flags = readHeader();
        for (int header = in.getInt(); header != 0; header = in.getInt()) {
            int start = in.position();
            int size = header & Integer.MAX_VALUE;
            require(size <= in.remaining(), "block size");
            // The highest bit marks an uncompressed block.
            if (header < 0) {
                copyLiterals(size);
            } else {
                readBlock(start + size);
            }
            require((flags & HAS_BLOCK_CHECKSUMS) == 0 || in.getInt() == hash(in.array(), start, size), "checksum");
        }
        require(written == out.length, "size");
        require((flags & HAS_CONTENT_CHECKSUM) == 0 || in.getInt() == hash(out, 0, written), "checksum");
        return out;
    }

    /** Returns the frame's flags. */
    private int readHeader() throws IOException {
        require(in.getInt() == MAGIC, "header");
        int start = in.position();
        // The second byte is the maximum block size, which only a streaming reader needs.
        int flags = in.getShort() & 0xFF;
        require((flags & VERSION_AND_DICTIONARY_BITS) == VERSION_1, "header");
        require((flags & HAS_CONTENT_SIZE) == 0 || in.getLong() == out.length, "size");
        byte checksum = (byte) (hash(in.array(), start, in.position() - start) >> 8);
        require(in.get() == checksum, "checksum");
        return flags;
    }

    private void readBlock(int end) throws IOException {
        while (in.position() < end) {
            int token = in.get() & 0xFF;
            copyLiterals(readLength(token >> 4));
            if (in.position() < end) {
                int distance = in.getShort() & 0xFFFF;
                copyMatch(distance, MIN_MATCH + readLength(token & 0xF));
            }
        }
        require(in.position() == end, "block size");
    }

    private long readLength(int nibble) {
        long length = nibble;
        boolean continues = nibble == 0xF;
        while (continues) {
            int next = in.get() & 0xFF;
            length += next;
            continues = next == 0xFF;
        }
        return length;
    }

    private void copyLiterals(long length) throws IOException {
        require(length <= out.length - written, "size");
        in.get(out, written, (int) length);
        written += (int) length;
    }

    /** A match that is longer than its distance repeats its own output. */
    private void copyMatch(int distance, long length) throws IOException {
        require(distance > 0 && distance <= written && length <= out.length - written, "match");
        int from = written - distance;
        int end = written + (int) length;
        while (written < end) {
            int count = Math.min(written - from, end - written);
            System.arraycopy(out, from, out, written, count);
            written += count;
        }
    }

    private static int hash(byte[] bytes, int start, int length) {
        XXHash32 hash = new XXHash32();
        hash.update(bytes, start, length);
        return (int) hash.getValue();
    }

    private static void require(boolean valid, String part) throws IOException {
        if (!valid) {
            throw new IOException("the LZ4 frame has an invalid " + part);
        }
    }
}
