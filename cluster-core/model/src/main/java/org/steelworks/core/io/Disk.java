package org.steelworks.core.io;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Operations on local files and folders. */
public final class Disk {
    private Disk() {}

    /** The entries of a folder, sorted by name. */
    public static List<Path> list(Path folder) throws IOException {
        return list(folder, entry -> true);
    }

    /** The matching entries of a folder, sorted by name. */
    public static List<Path> list(Path folder, Predicate<Path> filter) throws IOException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.filter(filter).sorted().toList();
        }
    }

    /** Deletes a file, or a folder with its content. A missing path is ignored, and links are not followed. */
    public static void delete(Path path) throws IOException {
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : list(path)) {
                delete(entry);
            }
        }
        if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            Files.delete(path);
        }
    }

    /** Flushes a file's content or a directory's entries to disk (fsync). */
    public static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }

    /** Flushes the folder entry of a path that was created, renamed or deleted. */
    public static void syncParent(Path path) throws IOException {
        try {
            sync(path.toAbsolutePath().getParent());
        } catch (AccessDeniedException unreadable) {
            // A folder may allow new entries but no reading, and Java cannot flush it then.
        }
    }

    /** Creates a folder and its missing parents, so that a power cut does not remove them. */
    public static Path createFolders(Path folder) throws IOException {
        List<Path> missing = Stream.iterate(folder.toAbsolutePath(), Files::notExists, Path::getParent)
                .toList();
        Files.createDirectories(folder);
        for (Path created : missing) {
            syncParent(created);
        }
        return folder;
    }

    /** Like {@link #createFolders}, but fails if the parent is missing. A run must not create its folder again. */
    public static Path createInExisting(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            try {
                syncParent(Files.createDirectory(folder));
            } catch (FileAlreadyExistsException e) {
                if (!Files.isDirectory(folder)) {
                    throw e;
                }
            }
        }
        return folder;
    }

    /** Deletes a file, so that a power cut does not bring it back. A missing file is ignored. */
    public static void deleteDurably(Path file) throws IOException {
        if (Files.deleteIfExists(file)) {
            syncParent(file);
        }
    }

    /** Renames a file or folder atomically. An existing file is replaced. Nothing is flushed to the disk. */
    public static Path rename(Path from, Path to) throws IOException {
        return Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    /**
     * Renames a finished temporary file or folder atomically and durably (fsync, rename, fsync of the parent). The
     * files inside a folder must have been flushed already.
     */
    public static Path publish(Path temporary, Path target) throws IOException {
        sync(temporary);
        rename(temporary, target);
        sync(target.toAbsolutePath().getParent());
        return target;
    }

    /** Writes a file so that a crash leaves either its old or its new content. Only one writer may use it at a time. */
    public static Path replace(Path file, String text) throws IOException {
        return publish(Files.writeString(file.resolveSibling(file.getFileName() + ".tmp"), text), file);
    }

    /** The usable space of a folder's disk. It is unlimited on network file systems that report no size. */
    public static long freeBytes(Path folder) {
        File disk = folder.toAbsolutePath().toFile();
        return disk.getTotalSpace() == 0 ? Long.MAX_VALUE : disk.getUsableSpace();
    }

    /** Writes all remaining bytes. A channel may accept fewer in one call. */
    public static void write(FileChannel channel, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    /** Fills a buffer with the bytes of a file from a position on; false if the file ends first. */
    public static boolean read(FileChannel channel, ByteBuffer bytes, long from) throws IOException {
        while (bytes.hasRemaining()) {
            if (channel.read(bytes, from + bytes.position()) < 0) {
                return false;
            }
        }
        return true;
    }
}
