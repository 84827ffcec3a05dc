package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;
import org.steelworks.text.EightBytes;

/**
 * Reads the lines of a stream in bounded memory. A line ends at LF, CR or CR LF. Reading stops at the first record
 * boundary (the byte after an LF) at or after {@code stopAt}.
 *
 * <p>An oversized line is skipped and reported. Corruption in a compressed stream is reported, and ends the input
 * unless the stream can resume. Not thread-safe.
 */
public final class LineSource implements RecordSource {
    private final InputStream in;
    private final long stopAt;
    private final int maxBytes;
    private final boolean reportBlank;
    private final byte[] buffer = new byte[1 << 16];
    private int position;
    private int limit;
    private long offset;
    private boolean atBoundary = true;
    private boolean skipLineFeed;
    private boolean ended;
    private long lines;
    private long records;
    private long blank;

    /**
     * @param offset the file offset of the stream's first byte, which must be a record boundary
     * @param stopAt the offset from which records belong to the next byte range
     * @param maxBytes the maximum line length, in bytes
     * @param reportBlank whether to report blank lines as errors instead of skipping them
     */
    public LineSource(InputStream in, long offset, long stopAt, int maxBytes, boolean reportBlank) {
        this.in = in;
        this.offset = offset;
        this.stopAt = stopAt;
        this.maxBytes = maxBytes;
        this.reportBlank = reportBlank;
    }

    @Override
    public RawLine next() throws IOException {
        while (!ended && !(atBoundary && offset >= stopAt)) {
            RawLine line;
            try {
                line = readLine();
            } catch (DamagedInput e) {
                ended = !e.resumes();
                return new RawLine(++lines, records++, new byte[0], e.getMessage(), true);
            }
            if (line != null) {
                return line;
            }
        }
        return null;
    }

    @Override
    public long lines() {
        return lines;
    }

    @Override
    public long blankLines() {
        return blank;
    }

    /** Reads one line. Returns null at the end of the input or for a skipped blank line. */
    private RawLine readLine() throws IOException {
        List<byte[]> pieces = new ArrayList<>(2);
        long length = 0;
        boolean terminated = false;
        boolean readAny = false;
        while (!terminated && (position < limit || fill())) {
            if (skipLineFeed) {
                skipLineFeed = false;
                if (buffer[position] == '\n') {
                    advance(1);
                    atBoundary = true;
                    if (offset >= stopAt) {
                        return null;
                    }
                    continue;
                }
            }
            readAny = true;
            int end = lineEnd(buffer, position, limit);
            int copyLength = (int) Math.min(end - position, Math.max(0, maxBytes - length));
            if (copyLength > 0) {
                pieces.add(Arrays.copyOfRange(buffer, position, position + copyLength));
            }
            length += end - position;
            advance(end - position);
            atBoundary = false;
            if (position < limit) {
                terminated = true;
                skipLineFeed = buffer[position] == '\r';
                atBoundary = !skipLineFeed;
                advance(1);
            }
        }
        ended = !terminated;
        return readAny ? toRecord(join(pieces, (int) Math.min(length, maxBytes)), length) : null;
    }

    private static byte[] join(List<byte[]> pieces, int length) {
        if (pieces.size() == 1) {
            return pieces.get(0);
        }
        ByteBuffer joined = ByteBuffer.allocate(length);
        pieces.forEach(joined::put);
        return joined.array();
    }

    private RawLine toRecord(byte[] bytes, long length) {
        lines++;
        if (length > maxBytes) {
            return new RawLine(
                    lines,
                    records++,
                    RawLine.excerpt(bytes),
                    "the line has " + length + " bytes, more than " + maxBytes,
                    false);
        }
        if (isBlank(bytes)) {
            blank++;
            return reportBlank ? new RawLine(lines, records++, bytes, "the line is blank", false) : null;
        }
        return new RawLine(lines, records++, bytes, "", false);
    }

    /** Returns the offset of the first LF or CR in {@code bytes[from, to)}, or {@code to}. */
    public static int lineEnd(byte[] bytes, int from, int to) {
        int end = from;
        for (; end + Long.BYTES <= to; end += Long.BYTES) {
            long eight = EightBytes.get(bytes, end);
            if ((EightBytes.equalTo(eight, '\n') | EightBytes.equalTo(eight, '\r')) != 0) {
                break;
            }
        }
        while (end < to && bytes[end] != '\n' && bytes[end] != '\r') {
            end++;
        }
        return end;
    }

    private void advance(int bytes) {
        position += bytes;
        offset += bytes;
    }

    private boolean fill() throws IOException {
        position = 0;
        limit = 0;
        limit = Math.max(0, in.read(buffer));
        return limit > 0;
    }

    private static boolean isBlank(byte[] bytes) {
        for (byte b : bytes) {
            if (b != ' ' && b != '\t') {
                return false;
            }
        }
        return true;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
