package org.steelworks.data.read;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import java.util.zip.ZipException;

/**
 * Decompresses the members of a gzip file (RFC 1952) in sequence. Unlike the library streams, it delivers every byte
 * before a corruption, withholds a small member until its checksum is verified, and can resume at the next intact
 * member. Not thread-safe.
 */
final class GzipMembers extends BlockStream {
    /** A member up to this size is verified before it is delivered. Log shippers and crawlers write smaller ones. */
    private static final int MAX_BUFFERED_BYTES = 1 << 20;

    private static final int BLOCK = 1 << 16;
    /** The search for an intact member may reread this many bytes, plus the number of bytes read so far. */
    private static final long REREAD_BYTES = 16L << 20;

    private final InputStream in;
    private final Inflater inflater = new Inflater(true);
    private final CRC32 checksum = new CRC32();

    private byte[] input = new byte[BLOCK];
    private int position;
    private int limit;
    /** The file offset of the first byte of {@link #input}. */
    private long offset;
    /** The file offset of the current member. */
    private long memberOffset;

    private long reread;
    private byte[] output = new byte[BLOCK];
    private int delivered;
    private int size;
    private boolean inMember;
    /** Whether the current member has outgrown {@link #MAX_BUFFERED_BYTES}. */
    private boolean streaming;

    private boolean endsLine = true;
    private IOException damage;

    GzipMembers(InputStream in) {
        this.in = in;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        while (delivered == size) {
            if (damage != null) {
                throw damage;
            }
            try {
                if (!inflate()) {
                    return -1;
                }
            } catch (EOFException e) {
                damage = e;
            } catch (ZipException e) {
                damage = e;
                // Corrupt data can produce wrong bytes before it is detected. Discard the buffered output, unless the
                // member is being streamed or is the file's only one.
                size = streaming || (memberOffset == 0 && !hasAnotherMember()) ? size : 0;
            }
        }
        int count = Math.min(length, size - delivered);
        System.arraycopy(output, delivered, into, from, count);
        delivered += count;
        return count;
    }

    /**
     * Moves to the next intact member after a corruption. This is safe only if members end with whole lines.
     *
     * @return the file offset at which reading resumes, or -1 if it cannot resume
     */
    long resume() throws IOException {
        while (endsLine && seekMember()) {
            try {
                inflate();
                if (size > 0) {
                    damage = endsLine && !streaming ? null : damage;
                    size = damage == null ? size : 0;
                    return damage == null ? memberOffset : -1;
                }
            } catch (EOFException | ZipException e) {
                size = 0;
            }
        }
        return -1;
    }

    @Override
    public void close() throws IOException {
        inflater.end();
        in.close();
    }

    /** Fills the output with a whole member or a block of a large one. Returns false at the end of the file. */
    private boolean inflate() throws IOException {
        delivered = 0;
        size = 0;
        if (!inMember && !header()) {
            return false;
        }
        while (!inflater.finished() && size < (streaming ? BLOCK : MAX_BUFFERED_BYTES)) {
            if (size == output.length) {
                output = Arrays.copyOf(output, 2 * size);
            }
            size += inflateBlock();
        }
        streaming |= !inflater.finished();
        if (inflater.finished()) {
            if (number(4) != checksum.getValue() || number(4) != (inflater.getBytesWritten() & 0xFFFFFFFFL)) {
                throw new ZipException("wrong checksum");
            }
            inMember = false;
            endsLine &= size == 0 || output[size - 1] == '\n';
        }
        return true;
    }

    private int inflateBlock() throws IOException {
        // The inflater may hold output even if no input is left.
        boolean more = available(1);
        inflater.setInput(input, position, limit - position);
        long before = inflater.getBytesWritten();
        try {
            int count = inflater.inflate(output, size, output.length - size);
            checksum.update(output, size, count);
            position = limit - inflater.getRemaining();
            if (count == 0 && !more && !inflater.finished()) {
                throw new EOFException();
            }
            return count;
        } catch (DataFormatException e) {
            size += (int) (inflater.getBytesWritten() - before);
            throw new ZipException("invalid data");
        }
    }

    private boolean header() throws IOException {
        // Tapes and block devices pad files with zeros.
        while (offset + position > 0 && available(1) && input[position] == 0) {
            position++;
        }
        memberOffset = offset + position;
        streaming = false;
        if (!available(1)) {
            return false;
        }
        if (number(3) != 0x088B1F) {
            throw new ZipException(memberOffset == 0 ? "it is not in gzip format" : "invalid header");
        }
        long flags = number(1);
        number(6);
        for (long extra = (flags & 4) == 0 ? 0 : number(2); extra > 0; extra--) {
            number(1);
        }
        // The name and the comment each end with a zero.
        for (int strings = Long.bitCount(flags & 24); strings > 0; ) {
            strings -= number(1) == 0 ? 1 : 0;
        }
        number((flags & 2) == 0 ? 0 : 2);
        inflater.reset();
        checksum.reset();
        inMember = true;
        return true;
    }

    /** Whether the input in memory contains a further header. */
    private boolean hasAnotherMember() throws IOException {
        available(BLOCK);
        for (int at = 1; at + 3 < limit; at++) {
            if (isHeader(at)) {
                return true;
            }
        }
        return false;
    }

    /** Moves to the next bytes that look like a header. The damaged member may have consumed some of them. */
    private boolean seekMember() throws IOException {
        int back = (int) Math.max(0, Math.min(position, memberOffset + 1 - offset));
        reread += position - back;
        position = reread <= REREAD_BYTES + offset + position ? back : position;
        inMember = false;
        for (; available(4); position++) {
            memberOffset = offset + position;
            if (isHeader(position)) {
                return true;
            }
        }
        return false;
    }

    private boolean isHeader(int at) {
        return input[at] == 0x1F && input[at + 1] == (byte) 0x8B && input[at + 2] == 8 && (input[at + 3] & 0xE0) == 0;
    }

    /** Reads a little-endian number. */
    private long number(int bytes) throws IOException {
        if (!available(bytes)) {
            throw new EOFException();
        }
        long number = 0;
        for (int i = 0; i < bytes; i++) {
            number |= (input[position++] & 0xFFL) << (8 * i);
        }
        return number;
    }

    /**
     * Buffers at least {@code bytes} unread bytes, and returns false if the input ends first. A small member stays
     * buffered from its start, so that it can be rescanned.
     */
    private boolean available(int bytes) throws IOException {
        while (limit - position < bytes) {
            if (limit == input.length) {
                long member = memberOffset - offset;
                int drop = member >= 0 && position - member <= MAX_BUFFERED_BYTES ? (int) member : position;
                byte[] next = limit - drop > input.length / 2 ? new byte[2 * input.length] : input;
                System.arraycopy(input, drop, next, 0, limit - drop);
                input = next;
                offset += drop;
                position -= drop;
                limit -= drop;
            }
            int count = in.read(input, limit, Math.min(BLOCK, input.length - limit));
            if (count < 0) {
                return false;
            }
            limit += count;
        }
        return true;
    }
}
