package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.archivers.zip.ZipEncodingHelper;
import org.steelworks.data.read.record.DamagedInput;

/**
 * Concatenates the JSONL files of a tar archive, with a line break between them. Other entries are skipped. Reading a
 * corrupt archive throws {@link DamagedInput}. Not thread-safe.
 */
final class ArchiveStream extends BlockStream {
    private static final String EXTENSION = ".jsonl";

    private final CheckedTar tar;
    private boolean inFile;
    private boolean foundFile;
    private boolean needsNewline;

    ArchiveStream(InputStream in) {
        this.tar = new CheckedTar(new EntryBytes(in));
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        while (inFile || nextFile()) {
            int read = tar.read(into, from, length);
            if (read > 0) {
                needsNewline = into[from + read - 1] != '\n';
                return read;
            }
            inFile = false;
            if (needsNewline) {
                needsNewline = false;
                into[from] = '\n';
                return 1;
            }
        }
        return -1;
    }

    @Override
    public void close() throws IOException {
        tar.source.in.close();
    }

    /** Advances to the next JSONL file. Returns false at the end of the archive. */
    private boolean nextFile() throws IOException {
        try {
            for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                if (isJsonl(entry)) {
                    inFile = true;
                    foundFile = true;
                    return true;
                }
                // Left to the library, the holes of a sparse file would be read byte by byte.
                long unused = tar.skip(Long.MAX_VALUE);
            }
        } catch (IOException | IllegalArgumentException e) {
            throw tar.source.failure == null ? invalidHeader() : tar.source.failure;
        }
        if (!foundFile) {
            throw new DamagedInput("the archive holds no file that ends in " + EXTENSION);
        }
        return false;
    }

    private static boolean isJsonl(TarArchiveEntry entry) {
        String fileName = entry.getName().substring(entry.getName().lastIndexOf('/') + 1);
        boolean regular =
                entry.getLinkFlag() == TarConstants.LF_NORMAL || entry.getLinkFlag() == TarConstants.LF_OLDNORM;
        // macOS stores file attributes in extra entries whose names start with "._".
        return regular && !entry.isSparse() && fileName.endsWith(EXTENSION) && !fileName.startsWith("._");
    }

    private static DamagedInput invalidHeader() {
        return new DamagedInput(
                "this is not a tar archive, or it is damaged: an entry's header is invalid; the rest was not read");
    }

    /** Adds what the library omits: it verifies each header, reports a truncated one, and bounds extended headers. */
    private static final class CheckedTar extends TarArchiveInputStream {
        /** An extended header describes the next entry. The library holds it in memory, so a larger one is skipped. */
        private static final int MAX_EXTENDED_HEADER_BYTES = 1 << 16;
        /** The library recurses for each consecutive extended header. */
        private static final int MAX_EXTENDED_HEADERS = 64;

        private final EntryBytes source;
        private int extendedHeaders;

        CheckedTar(EntryBytes source) {
            super(source, TarConstants.DEFAULT_BLKSIZE, TarConstants.DEFAULT_RCDSIZE, "UTF-8", /* lenient= */ true);
            this.source = source;
        }

        @Override
        protected byte[] readRecord() throws IOException {
            byte[] header = new byte[getRecordSize()];
            // An archive ends with blocks of zeroes; some writers leave them out.
            int read = source.readOrEnd(header, 0, header.length);
            if (read < 0 && extendedHeaders == 0) {
                return null;
            }
            source.readNBytes(header, Math.max(0, read), header.length - Math.max(0, read));
            if (isEOFRecord(header)) {
                return null;
            }
            TarArchiveEntry entry =
                    new TarArchiveEntry(header, ZipEncodingHelper.getZipEncoding(StandardCharsets.UTF_8), true);
            boolean extended = entry.isPaxHeader()
                    || entry.isGlobalPaxHeader()
                    || entry.isGNULongNameEntry()
                    || entry.isGNULongLinkEntry();
            extendedHeaders = extended ? extendedHeaders + 1 : 0;
            if (!entry.isCheckSumOK() || extendedHeaders > MAX_EXTENDED_HEADERS) {
                throw invalidHeader();
            }
            if (extended && entry.getSize() > MAX_EXTENDED_HEADER_BYTES) {
                source.skipNBytes(entry.getSize() + Math.floorMod(-entry.getSize(), header.length));
                return readRecord();
            }
            return header;
        }
    }

    /** The archive's bytes, which must not end within an entry. */
    private static final class EntryBytes extends BlockStream {
        private final InputStream in;
        /** The error of the last read, or null. It tells an unreadable archive from one that the library rejects. */
        private IOException failure;

        EntryBytes(InputStream in) {
            this.in = in;
        }

        int readOrEnd(byte[] into, int from, int length) throws IOException {
            try {
                return in.read(into, from, length);
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            int read = length == 0 ? 0 : readOrEnd(into, from, length);
            if (read < 0) {
                failure = new DamagedInput("the archive ends in the middle of an entry; the rest was not read");
                throw failure;
            }
            return read;
        }
    }
}
