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
final class RecoverableGzipStream extends BlockStream {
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

    private long rereadBytes;
    private byte[] output = new byte[BLOCK];
    private int outputPosition;
    private int outputLimit;
    private boolean inMember;
    /** Whether the current member has outgrown {@link #MAX_BUFFERED_BYTES}. */
    private boolean streaming;

    private boolean membersEndWithNewline = true;
    private IOException pendingError;

    RecoverableGzipStream(InputStream in) {
        this.in = in;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        while (outputPosition == outputLimit) {
            if (pendingError != null) {
                throw pendingError;
            }
            try {
                if (!inflate()) {
                    return -1;
                }
            } catch (EOFException e) {
                pendingError = e;
            } catch (ZipException e) {
                pendingError = e;
                // Corrupt data can produce wrong bytes before it is detected. Discard the buffered output, unless the
                // member is being streamed or is the file's only one.
                outputLimit = streaming || (memberOffset == 0 && !hasAnotherMember()) ? outputLimit : 0;
            }
        }
        int count = Math.min(length, outputLimit - outputPosition);
        System.arraycopy(output, outputPosition, into, from, count);
        outputPosition += count;
        return count;
    }

    /**
     * Moves to the next intact member after a corruption. This is safe only if members end with whole lines.
     *
     * @return the file offset at which reading resumes, or -1 if it cannot resume
     */
    long resume() throws IOException {
        while (membersEndWithNewline && seekMember()) {
            try {
                inflate();
                if (outputLimit > 0) {
                    pendingError = membersEndWithNewline && !streaming ? null : pendingError;
                    outputLimit = pendingError == null ? outputLimit : 0;
                    return pendingError == null ? memberOffset : -1;
                }
            } catch (EOFException | ZipException e) {
                outputLimit = 0;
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
        outputPosition = 0;
        outputLimit = 0;
        if (!inMember && !readHeader()) {
            return false;
        }
        while (!inflater.finished() && outputLimit < (streaming ? BLOCK : MAX_BUFFERED_BYTES)) {
            if (outputLimit == output.length) {
                output = Arrays.copyOf(output, 2 * outputLimit);
            }
            outputLimit += inflateBlock();
        }
        streaming |= !inflater.finished();
        if (inflater.finished()) {
            if (readLittleEndian(4) != checksum.getValue()
                    || readLittleEndian(4) != (inflater.getBytesWritten() & 0xFFFFFFFFL)) {
                throw new ZipException("wrong checksum");
            }
            inMember = false;
            membersEndWithNewline &= outputLimit == 0 || output[outputLimit - 1] == '\n';
        }
        return true;
    }

    private int inflateBlock() throws IOException {
        // The inflater may hold output even if no input is left.
        boolean hasInput = ensureBuffered(1);
        inflater.setInput(input, position, limit - position);
        long before = inflater.getBytesWritten();
        try {
            int count = inflater.inflate(output, outputLimit, output.length - outputLimit);
            checksum.update(output, outputLimit, count);
            position = limit - inflater.getRemaining();
            if (count == 0 && !hasInput && !inflater.finished()) {
                throw new EOFException();
            }
            return count;
        } catch (DataFormatException e) {
            outputLimit += (int) (inflater.getBytesWritten() - before);
            throw new ZipException("invalid data");
        }
    }

    private boolean readHeader() throws IOException {
        // Tapes and block devices pad files with zeros.
        while (offset + position > 0 && ensureBuffered(1) && input[position] == 0) {
            position++;
        }
        memberOffset = offset + position;
        streaming = false;
        if (!ensureBuffered(1)) {
            return false;
        }
        if (readLittleEndian(3) != 0x088B1F) {
            throw new ZipException(memberOffset == 0 ? "it is not in gzip format" : "invalid header");
        }
        long flags = readLittleEndian(1);
        readLittleEndian(6);
        for (long extra = (flags & 4) == 0 ? 0 : readLittleEndian(2); extra > 0; extra--) {
            readLittleEndian(1);
        }
        // The name and the comment each end with a zero.
        for (int strings = Long.bitCount(flags & 24); strings > 0; ) {
            strings -= readLittleEndian(1) == 0 ? 1 : 0;
        }
        readLittleEndian((flags & 2) == 0 ? 0 : 2);
        inflater.reset();
        checksum.reset();
        inMember = true;
        return true;
    }

    /** Whether the input in memory contains a further header. */
    private boolean hasAnotherMember() throws IOException {
        ensureBuffered(BLOCK);
        for (int at = 1; at + 3 < limit; at++) {
            if (isHeader(at)) {
                return true;
            }
        }
        return false;
    }

    /** Moves to the next bytes that look like a header. The damaged member may have consumed some of them. */
    private boolean seekMember() throws IOException {
        int rewindPosition = (int) Math.max(0, Math.min(position, memberOffset + 1 - offset));
        rereadBytes += position - rewindPosition;
        position = rereadBytes <= REREAD_BYTES + offset + position ? rewindPosition : position;
        inMember = false;
        for (; ensureBuffered(4); position++) {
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
    private long readLittleEndian(int bytes) throws IOException {
        if (!ensureBuffered(bytes)) {
            throw new EOFException();
        }
        long value = 0;
        for (int i = 0; i < bytes; i++) {
            value |= (input[position++] & 0xFFL) << (8 * i);
        }
        return value;
    }

    /**
     * Buffers at least {@code bytes} unread bytes, and returns false if the input ends first. A small member stays
     * buffered from its start, so that it can be rescanned.
     */
    private boolean ensureBuffered(int bytes) throws IOException {
        while (limit - position < bytes) {
            if (limit == input.length) {
                long memberStart = memberOffset - offset;
                int discardBytes =
                        memberStart >= 0 && position - memberStart <= MAX_BUFFERED_BYTES ? (int) memberStart : position;
                byte[] next = limit - discardBytes > input.length / 2 ? new byte[2 * input.length] : input;
                System.arraycopy(input, discardBytes, next, 0, limit - discardBytes);
                input = next;
                offset += discardBytes;
                position -= discardBytes;
                limit -= discardBytes;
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
