package org.steelworks.ops.admin.backup;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.digest.Sha256;

/** Writes the entries of a backup, and notes each for the {@linkplain BackupContents table of contents}. */
final class BackupWriter implements NodeWalk.Visitor, Closeable {
    private static final int CHUNK_BYTES = 1 << 20;
    /** Larger files are weights and tokens, which would take a core to compress and hardly shrink. */
    private static final long MAX_COMPRESSED_BYTES = 1 << 20;

    private final ZipOutputStream out;
    private final LongConsumer onCopied;
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    private final List<BackupContents.Item> items = new ArrayList<>();

    /** @param onCopied receives each number of bytes */
    BackupWriter(OutputStream file, LongConsumer onCopied) {
        this.out = new ZipOutputStream(new BufferedOutputStream(file, CHUNK_BYTES), StandardCharsets.UTF_8);
        this.onCopied = onCopied;
    }

    List<BackupContents.Item> items() {
        return items;
    }

    /** Adds one of the {@linkplain BackupContents#OWN_ENTRIES backup's own entries}. */
    void addText(String name, String text, Set<PosixFilePermission> mode) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ZipEntry entry = begin(name, FileTime.fromMillis(System.currentTimeMillis()), mode);
        out.write(bytes);
        out.closeEntry();
        note(entry, Sha256.of(text));
    }

    @Override
    public void folder(Path name, PosixFileAttributes attributes) throws IOException {
        ZipEntry entry = begin(name + "/", attributes.lastModifiedTime(), attributes.permissions());
        out.closeEntry();
        note(entry, null);
    }

    /** Copies a file as long as it is at this moment. */
    @Override
    public void file(Path name, Path source, FileChannel file, PosixFileAttributes attributes) throws IOException {
        long size = file.size();
        SourceDigest before = digest(source, file, size);
        out.setLevel(size > MAX_COMPRESSED_BYTES ? Deflater.NO_COMPRESSION : Deflater.BEST_SPEED);
        ZipEntry entry = begin(name.toString(), attributes.lastModifiedTime(), attributes.permissions());
        for (long done = 0; done < size && fillChunk(source, file, done, size); done += chunk.position()) {
            out.write(chunk.array(), 0, chunk.position());
            onCopied.accept(chunk.position());
        }
        out.closeEntry();
        SourceDigest after = before.matches(entry) ? before : digest(source, file, size);
        if (after.matches(entry)) {
            note(entry, after.sha256());
        } else if (after.equals(before)) {
            throw new FileSystemException(
                    source.toString(),
                    null,
                    "its copy differs, although the file has not changed;" + " check this machine's disks and memory");
        } else {
            // A run rewrites the end of its ledger when it resumes. No state of the source has the bytes of this copy.
            note(entry, null);
        }
    }

    private boolean fillChunk(Path source, FileChannel file, long done, long size) throws IOException {
        try {
            return file.read(chunk.clear().limit((int) Math.min(CHUNK_BYTES, size - done)), done) >= 0;
        } catch (IOException e) {
            throw cannotRead(source, e);
        }
    }

    private static SourceDigest digest(Path source, FileChannel file, long size) throws IOException {
        try {
            return SourceDigest.of(file, size);
        } catch (IOException e) {
            throw cannotRead(source, e);
        }
    }

    private static FileSystemException cannotRead(Path source, IOException cause) {
        FileSystemException failure =
                new FileSystemException(source.toString(), null, "cannot be read: " + cause.getMessage());
        failure.initCause(cause);
        return failure;
    }

    private ZipEntry begin(String name, FileTime modified, Set<PosixFilePermission> mode) throws IOException {
        ZipEntry entry = new ZipEntry(name);
        entry.setLastModifiedTime(modified);
        entry.setComment(PosixFilePermissions.toString(mode));
        out.putNextEntry(entry);
        return entry;
    }

    private void note(ZipEntry entry, @Nullable String sha256) {
        items.add(new BackupContents.Item(
                entry.getName(),
                entry.getSize(),
                sha256,
                entry.getComment(),
                entry.getLastModifiedTime().to(TimeUnit.NANOSECONDS)));
    }

    void finish(BackupContents contents) throws IOException {
        out.setLevel(Deflater.BEST_SPEED);
        out.putNextEntry(new ZipEntry(BackupContents.ENTRY));
        out.write(contents.encode());
        out.closeEntry();
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
