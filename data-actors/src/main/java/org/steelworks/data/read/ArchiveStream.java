package org.steelworks.data.read;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.archivers.tar.TarUtils;
import org.apache.commons.compress.archivers.zip.ZipEncoding;
import org.apache.commons.compress.archivers.zip.ZipEncodingHelper;
import org.apache.commons.compress.utils.ArchiveUtils;
import org.steelworks.data.read.record.DamagedInput;

/**
 * Concatenates the JSONL files of a tar archive, with a line break between them. Other entries are skipped. Reading a
 * corrupt archive throws {@link DamagedInput}. Not thread-safe.
 *
 * <p>Commons Compress parses the headers. Its {@code TarArchiveInputStream} is not used, because it ignores checksums,
 * takes a truncated header for the end, and rejects an archive with a very large sparse file.
 */
final class ArchiveStream extends BlockStream {
    private static final int BLOCK = 512;
    private static final ZipEncoding NAMES = ZipEncodingHelper.getZipEncoding(StandardCharsets.UTF_8);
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
        boolean extended = false;
        while (true) {
            skip(padding, in);
            padding = 0;
            int read = in.readNBytes(header, 0, BLOCK);
            // An archive ends with blocks of zeroes; some writers leave them out.
            if ((read == 0 && !extended) || (read == BLOCK && ArchiveUtils.isArrayZero(header, BLOCK))) {
                return end();
            }
            if (read < BLOCK) {
                throw truncated();
            }
            TarArchiveEntry entry = parseHeader();
            extended = entry.isGNULongNameEntry() || entry.isPaxHeader();
            long size = longSize < 0 || extended ? entry.getSize() : longSize;
            padding = (BLOCK - size % BLOCK) % BLOCK;
            if (isJsonl(entry)) {
                foundFile = true;
                clearExtendedHeader();
                remaining = size;
                if (remaining > 0) {
                    return true;
                }
            } else if (extended && size <= MAX_EXTENDED_HEADER_BYTES) {
                parseExtendedHeader(entry, new String(in.readNBytes((int) size), StandardCharsets.UTF_8));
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

    private boolean isJsonl(TarArchiveEntry entry) {
        String name = longName.isEmpty() ? entry.getName() : longName;
        String fileName = name.substring(name.lastIndexOf('/') + 1);
        boolean regular =
                entry.getLinkFlag() == TarConstants.LF_NORMAL || entry.getLinkFlag() == TarConstants.LF_OLDNORM;
        // macOS stores file attributes in extra entries whose names start with "._".
        return regular && fileName.endsWith(EXTENSION) && !fileName.startsWith("._");
    }

    private void parseExtendedHeader(TarArchiveEntry entry, String content) {
        if (entry.isGNULongNameEntry()) {
            longName = content.replace("\0", "");
            return;
        }
        // Each line has the form "length key=value".
        for (String line : (Iterable<String>) content.lines()::iterator) {
            String field = line.substring(line.indexOf(' ') + 1);
            if (field.startsWith("path=")) {
                longName = field.substring("path=".length());
            } else if (field.matches("size=\\d{1,18}")) {
                longSize = Long.parseLong(field.substring("size=".length()));
            }
        }
    }

    private void clearExtendedHeader() {
        longName = "";
        longSize = -1;
    }

    private TarArchiveEntry parseHeader() throws DamagedInput {
        try {
            if (TarUtils.verifyCheckSum(header)) {
                // The later fields are not needed, and the library rejects them for a sparse file of 8 GiB or more.
                Arrays.fill(header, TarConstants.MAGIC_OFFSET, BLOCK, (byte) 0);
                return new TarArchiveEntry(header, NAMES, /* lenient= */ true);
            }
        } catch (IOException | IllegalArgumentException e) {
            throw invalidHeader();
        }
        throw invalidHeader();
    }

    private static DamagedInput invalidHeader() {
        return new DamagedInput(
                "this is not a tar archive, or it is damaged: an entry's header is invalid; the rest was not "
                        + "read");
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
