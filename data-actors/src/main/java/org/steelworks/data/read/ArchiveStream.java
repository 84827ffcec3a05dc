package org.steelworks.data.read;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.steelworks.data.read.record.DamagedInput;

/**
 * Concatenates the JSONL files of a tar archive, with a line break between them. Other entries are skipped. Reading a
 * corrupt archive throws {@link DamagedInput}. Not thread-safe.
 */
final class ArchiveStream extends BlockStream {
    private static final int BLOCK = 512;
    private static final int NAME_BYTES = 100;
    private static final int SIZE_OFFSET = 124;
    private static final int SIZE_BYTES = 12;
    private static final int CHECKSUM_OFFSET = 148;
    private static final int CHECKSUM_BYTES = 8;
    private static final int TYPE_OFFSET = 156;
    private static final String EXTENSION = ".jsonl";
    /** The size limit of an extended header, which is an entry that describes the next entry. */
    private static final int MAX_EXTENDED_HEADER_BYTES = 1 << 16;

    private final InputStream in;
    private final byte[] header = new byte[BLOCK];
    private long remaining;
    private long padding;
    /** The next entry's name from an extended header, or empty if there is none. */
    private String longName = "";

    /** The next entry's size from an extended header, or negative if there is none. */
    private long longSize = -1;

    private boolean foundFile;
    private boolean needsNewline;
    private boolean ended;

    ArchiveStream(InputStream in) {
        this.in = in;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (remaining == 0) {
            if (needsNewline) {
                needsNewline = false;
                into[from] = '\n';
                return 1;
            }
            if (ended || !nextFile()) {
                return -1;
            }
        }
        int read = in.read(into, from, (int) Math.min(length, remaining));
        if (read < 0) {
            throw truncated();
        }
        remaining -= read;
        needsNewline = into[from + read - 1] != '\n';
        return read;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Advances to the next non-empty JSONL file. Returns false at the end of the archive. */
    private boolean nextFile() throws IOException {
        while (true) {
            skip(padding, in);
            padding = 0;
            int read = in.readNBytes(header, 0, BLOCK);
            // An archive ends with blocks of zeroes; some writers leave them out.
            if (read == 0 || (read == BLOCK && isZero())) {
                return end();
            }
            if (read < BLOCK) {
                throw truncated();
            }
            verifyChecksum();
            long size = longSize < 0 || isExtendedHeader() ? size() : longSize;
            padding = (BLOCK - size % BLOCK) % BLOCK;
            if (isJsonl()) {
                foundFile = true;
                clearExtendedHeader();
                remaining = size;
                if (remaining > 0) {
                    return true;
                }
            } else if (isExtendedHeader() && size <= MAX_EXTENDED_HEADER_BYTES) {
                parseExtendedHeader(new String(in.readNBytes((int) size), StandardCharsets.UTF_8));
            } else {
                skip(size, in);
                clearExtendedHeader();
            }
        }
    }

    private boolean end() throws DamagedInput {
        ended = true;
        if (!foundFile) {
            throw new DamagedInput("the archive holds no file that ends in " + EXTENSION);
        }
        return false;
    }

    private boolean isJsonl() {
        String name = longName.isEmpty() ? text(0, NAME_BYTES) : longName;
        String fileName = name.substring(name.lastIndexOf('/') + 1);
        boolean regular = header[TYPE_OFFSET] == '0' || header[TYPE_OFFSET] == 0;
        // macOS stores file attributes in extra entries whose names start with "._".
        return regular && fileName.endsWith(EXTENSION) && !fileName.startsWith("._");
    }

    /** Whether the entry is an extended header for the next entry, in GNU (L) or POSIX (x) format. */
    private boolean isExtendedHeader() {
        return header[TYPE_OFFSET] == 'L' || header[TYPE_OFFSET] == 'x';
    }

    private void parseExtendedHeader(String content) {
        if (header[TYPE_OFFSET] == 'L') {
            longName = content.replace("\0", "");
            return;
        }
        // Each line has the form "length key=value".
        for (String line : (Iterable<String>) content.lines()::iterator) {
            String entry = line.substring(line.indexOf(' ') + 1);
            if (entry.startsWith("path=")) {
                longName = entry.substring("path=".length());
            } else if (entry.matches("size=\\d{1,18}")) {
                longSize = Long.parseLong(entry.substring("size=".length()));
            }
        }
    }

    private void clearExtendedHeader() {
        longName = "";
        longSize = -1;
    }

    private long size() throws DamagedInput {
        if ((header[SIZE_OFFSET] & 0x80) != 0) {
            long size = 0;
            for (int i = 1; i < SIZE_BYTES; i++) {
                if (size >>> 48 != 0) {
                    throw invalidHeader();
                }
                size = size << 8 | (header[SIZE_OFFSET + i] & 0xFF);
            }
            return size;
        }
        return octal(SIZE_OFFSET, SIZE_BYTES);
    }

    private void verifyChecksum() throws DamagedInput {
        long sum = 0;
        for (int i = 0; i < BLOCK; i++) {
            boolean inChecksumField = i >= CHECKSUM_OFFSET && i < CHECKSUM_OFFSET + CHECKSUM_BYTES;
            sum += inChecksumField ? ' ' : header[i] & 0xFF;
        }
        if (sum != octal(CHECKSUM_OFFSET, CHECKSUM_BYTES)) {
            throw invalidHeader();
        }
    }

    private long octal(int offset, int bytes) throws DamagedInput {
        String digits = text(offset, bytes).strip();
        try {
            return digits.isEmpty() ? 0 : Long.parseUnsignedLong(digits, 8);
        } catch (NumberFormatException e) {
            throw invalidHeader();
        }
    }

    private static DamagedInput invalidHeader() {
        return new DamagedInput(
                "this is not a tar archive, or it is damaged: an entry's header is invalid; the rest was not "
                        + "read");
    }

    private String text(int offset, int bytes) {
        int end = offset;
        while (end < offset + bytes && header[end] != 0) {
            end++;
        }
        return new String(header, offset, end - offset, StandardCharsets.UTF_8);
    }

    private boolean isZero() {
        for (byte b : header) {
            if (b != 0) {
                return false;
            }
        }
        return true;
    }

    private static void skip(long bytes, InputStream from) throws IOException {
        try {
            from.skipNBytes(bytes);
        } catch (EOFException e) {
            throw truncated();
        }
    }

    private static DamagedInput truncated() {
        return new DamagedInput("the archive ends in the middle of an entry; the rest was not read");
    }
}
