package org.steelworks.ops.admin.backup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.FactFolder;

/**
 * Copies folders into a backup while a node changes them. It takes no lock. The order makes the result one that a power cut
 * could have left: the journal's facts come before the folders of jobs, and a run's checkpoints before its ledger.
 */
final class BackupWriter {
    private static final int CHUNK_BYTES = 1 << 20;
    /** Larger files are weights and tokens, which would take a core to compress and hardly shrink. */
    private static final long MAX_COMPRESSED_BYTES = 1 << 20;

    private record Open(String name, FileChannel channel, PosixFileAttributes attributes) {}

    private final ZipOutputStream out;
    private final Predicate<Path> skipped;
    private final LongConsumer onCopied;
    private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);

    /** @param onCopied receives each number of bytes */
    BackupWriter(ZipOutputStream out, Predicate<Path> skipped, LongConsumer onCopied) {
        this.out = out;
        this.skipped = skipped;
        this.onCopied = onCopied;
    }

    /**
     * Adds a folder's content. An entry that vanishes was renamed or replaced, so the folder is then listed again.
     *
     * @param prefix the folder's name in the archive, with its slash
     */
    void addContent(Path folder, String prefix) throws IOException {
        Set<Path> seen = new HashSet<>();
        for (boolean complete = false; !complete; ) {
            complete = true;
            for (Path entry : ordered(Disk.list(folder, skipped.negate().and(path -> !seen.contains(path))))) {
                try {
                    add(entry, prefix + entry.getFileName());
                    seen.add(entry);
                } catch (NoSuchFileException e) {
                    complete = false;
                }
            }
        }
    }

    /** Puts facts first, and files last. Later checkpoints come first, because the run deletes earlier ones first. */
    private static List<Path> ordered(List<Path> entries) {
        Set<Path> folders = new HashSet<>(entries);
        folders.removeIf(entry -> !Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS));
        return entries.stream()
                .sorted(Comparator.comparing((Path entry) -> !entry.endsWith(FactFolder.NAME))
                        .thenComparing(entry -> !folders.contains(entry))
                        .thenComparing(Comparator.reverseOrder()))
                .toList();
    }

    /** Throws {@link NoSuchFileException} only before it has written anything. */
    private void add(Path entry, String name) throws IOException {
        PosixFileAttributes attributes = attributes(entry);
        if (attributes.isRegularFile()) {
            addTogether(List.of(entry), name.substring(0, name.lastIndexOf('/') + 1));
        } else if (attributes.isDirectory() && entry.getParent().endsWith(CheckpointLocation.FOLDER) && isFlat(entry)) {
            addTogether(Disk.list(entry), name + "/");
        } else if (attributes.isDirectory()) {
            out.putNextEntry(entry(name + "/", attributes));
            out.closeEntry();
            try {
                addContent(entry, name + "/");
            } catch (NoSuchFileException e) {
                // The folder was deleted meanwhile.
            }
        }
    }

    private static boolean isFlat(Path folder) throws IOException {
        return Disk.list(folder, Files::isDirectory).isEmpty();
    }

    /** Opens all files before it copies one, so that their deletion cannot leave a part of a checkpoint. */
    private void addTogether(List<Path> files, String prefix) throws IOException {
        List<Open> opened = new ArrayList<>();
        try {
            for (Path file : files) {
                PosixFileAttributes attributes = attributes(file);
                if (attributes.isRegularFile()) {
                    opened.add(new Open(prefix + file.getFileName(), FileChannel.open(file), attributes));
                }
            }
            for (Open file : opened) {
                add(file.name(), file.channel(), file.attributes());
            }
        } finally {
            for (Open file : opened) {
                file.channel().close();
            }
        }
    }

    static PosixFileAttributes attributes(Path path) throws IOException {
        return Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    }

    /** Copies a file as long as it is at this moment. */
    void add(String name, FileChannel file, PosixFileAttributes attributes) throws IOException {
        long size = file.size();
        out.setLevel(size > MAX_COMPRESSED_BYTES ? Deflater.NO_COMPRESSION : Deflater.BEST_SPEED);
        out.putNextEntry(entry(name, attributes));
        for (long done = 0; done < size; done += chunk.position()) {
            if (file.read(chunk.clear().limit((int) Math.min(CHUNK_BYTES, size - done)), done) < 0) {
                break;
            }
            out.write(chunk.array(), 0, chunk.position());
            onCopied.accept(chunk.position());
        }
        out.closeEntry();
    }

    private static ZipEntry entry(String name, PosixFileAttributes attributes) {
        ZipEntry entry = new ZipEntry(name);
        entry.setLastModifiedTime(attributes.lastModifiedTime());
        entry.setComment(PosixFilePermissions.toString(attributes.permissions()));
        return entry;
    }
}
