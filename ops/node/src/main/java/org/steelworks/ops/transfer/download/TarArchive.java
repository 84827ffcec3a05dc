package org.steelworks.ops.transfer.download;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.steelworks.checkpoint.huggingface.ExportFile;
import org.steelworks.ops.transfer.download.DownloadProtocol.Opened;

/** A random-access tar archive whose blocks are computed on demand from its files. Thread-safe. */
final class TarArchive implements Archive {
    private static final int RECORD = 512;
    /** 2000-01-01. Every node must produce the same bytes, and GNU tar warns about the time 0. */
    private static final long MODIFIED_MS = 946_684_800_000L;

    /** Headers and files by their offsets; the bytes between them are zero. */
    private final TreeMap<Long, ExportFile> parts = new TreeMap<>();

    private final ArchiveContents contents;
    private final Opened metadata;

    /** Takes ownership of the contents. */
    TarArchive(ArchiveContents contents) throws IOException {
        this.contents = contents;
        long offset = 0;
        for (ExportFile file : contents.files()) {
            offset = append(append(offset, ExportFile.of(file.name(), header(file))), file);
        }
        this.metadata = new Opened(contents.version(), offset + 2 * RECORD, contents.notes(), true);
    }

    private long append(long offset, ExportFile part) {
        parts.put(offset, part);
        return offset + (part.size() + RECORD - 1) / RECORD * RECORD;
    }

    private static byte[] header(ExportFile file) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        // the stream writes each record at once; it is not closed, because its entry gets no content
        TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes, RECORD, "UTF-8");
        tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
        tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
        TarArchiveEntry entry = new TarArchiveEntry(file.name());
        entry.setSize(file.size());
        entry.setModTime(MODIFIED_MS);
        tar.putArchiveEntry(entry);
        return bytes.toByteArray();
    }

    @Override
    public Opened metadata() {
        return metadata;
    }

    @Override
    public byte[] block(long offset) throws IOException {
        byte[] block = new byte[(int) Math.min(DownloadProtocol.BLOCK_BYTES, metadata.bytes() - offset)];
        long end = offset + block.length;
        synchronized (this) {
            for (Map.Entry<Long, ExportFile> part :
                    parts.subMap(parts.floorKey(offset), end).entrySet()) {
                long from = Math.max(offset, part.getKey());
                long to = Math.min(end, part.getKey() + part.getValue().size());
                if (from < to) {
                    ByteBuffer out = ByteBuffer.wrap(block, (int) (from - offset), (int) (to - from));
                    part.getValue().content().read(from - part.getKey(), out);
                }
            }
        }
        return block;
    }

    @Override
    public synchronized void close() throws IOException {
        contents.close();
    }
}
