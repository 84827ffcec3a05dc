package org.steelworks.ops.admin.support;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Enumeration;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.steelworks.core.io.Disk;

/**
 * Backs up a node's folder into one file: jobs, runs with their checkpoints, and tokens. The node must be stopped, so
 * that its journal is not copied in the middle of a change. Jobs refer to their folders by path, so a backup is
 * restored to its original location.
 */
public final class NodeBackup {
    private static final String JOURNAL = "journal.mv.db";
    private static final String ORIGIN_ENTRY = "steel-backup-of";
    private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rw-------");

    private NodeBackup() {}

    /** Receives the progress in bytes. */
    @FunctionalInterface
    public interface Progress {
        void onProgress(long done, long total);
    }

    /**
     * Writes a backup. The file appears atomically when it is complete.
     *
     * @param node the node's folder
     * @throws IOException if the node is running, or a file cannot be read or written
     */
    public static void write(Path node, Path file, Progress progress) throws IOException {
        Path root = node.toRealPath();
        Path journal = journal(root);
        Path staging = file.resolveSibling(file.getFileName() + ".next");
        Files.deleteIfExists(staging);
        // Only the owner may read the backup, because it contains the tokens.
        Files.createFile(staging, PosixFilePermissions.asFileAttribute(PRIVATE));
        try {
            pack(root, journal, staging, progress);
            Disk.publish(staging, file);
        } finally {
            Files.deleteIfExists(staging);
        }
    }

    private static void pack(Path root, Path journalFile, Path staging, Progress progress) throws IOException {
        try (FileChannel journal = FileChannel.open(journalFile, StandardOpenOption.READ, StandardOpenOption.WRITE);
                FileLock exclusiveLock = lock(journal, root);
                ZipOutputStream out = new ZipOutputStream(
                        Files.newOutputStream(staging, StandardOpenOption.WRITE), StandardCharsets.UTF_8)) {
            out.setLevel(exclusiveLock.isValid() ? Deflater.BEST_SPEED : Deflater.NO_COMPRESSION);
            ZipEntry originEntry = new ZipEntry(ORIGIN_ENTRY);
            originEntry.setComment(PosixFilePermissions.toString(Files.getPosixFilePermissions(root)));
            out.putNextEntry(originEntry);
            out.write(root.toString().getBytes(StandardCharsets.UTF_8));
            out.closeEntry();
            long totalBytes = size(root);
            long[] bytes = new long[1];
            Files.walkFileTree(root, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attributes) throws IOException {
                    if (!dir.equals(root)) {
                        out.putNextEntry(new ZipEntry(root.relativize(dir) + "/"));
                        out.closeEntry();
                    }
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                    if (attributes.isRegularFile()) {
                        ZipEntry entry = new ZipEntry(root.relativize(file).toString());
                        entry.setLastModifiedTime(attributes.lastModifiedTime());
                        entry.setComment(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
                        out.putNextEntry(entry);
                        if (file.equals(journalFile)) {
                            // closing any other descriptor of the journal would release the POSIX lock
                            Channels.newInputStream(journal).transferTo(out);
                        } else {
                            Files.copy(file, out);
                        }
                        out.closeEntry();
                        bytes[0] += attributes.size();
                        progress.onProgress(bytes[0], totalBytes);
                    }
                    return FileVisitResult.CONTINUE;
                }
            });
        }
    }

    private static long size(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private static Path journal(Path node) throws IOException {
        Path journal = NodeFolder.state(node).resolve(JOURNAL);
        if (!Files.isRegularFile(journal)) {
            throw new IOException(
                    "there is no " + JOURNAL + " in " + node
                            + ": name the folder of a node, such as steel-cluster/node; jobs of a cluster with PostgreSQL are saved by pg_dump");
        }
        return journal;
    }

    private static FileLock lock(FileChannel journal, Path node) throws IOException {
        try {
            FileLock lock = journal.tryLock();
            if (lock != null) {
                return lock;
            }
        } catch (OverlappingFileLockException e) {
            // This process holds the lock.
        }
        throw new IOException("the node in " + node
                + " is running: stop it first; its runs are saved and resume when it starts again");
    }

    /** Returns the path of the node folder from which a backup was made. */
    public static Path originalFolder(Path file) throws IOException {
        try (ZipFile zip = new ZipFile(file.toFile())) {
            ZipEntry originEntry = zip.getEntry(ORIGIN_ENTRY);
            if (originEntry == null) {
                throw new IOException(file + " is not a backup of a node");
            }
            try (InputStream in = zip.getInputStream(originEntry)) {
                return Path.of(new String(in.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
    }

    /**
     * Restores a backup to its original location. The folder appears atomically when it is complete.
     *
     * @return the restored folder
     * @throws IOException if the folder already exists, or the backup is corrupt
     */
    public static Path restore(Path file, Progress progress) throws IOException {
        Path node = originalFolder(file);
        if (Files.exists(node)) {
            throw new IOException(node + " already exists: move it away first; nothing was changed");
        }
        Files.createDirectories(node.getParent());
        Path staging = node.resolveSibling(node.getFileName() + ".restored");
        Disk.delete(staging);
        Files.createDirectories(staging);
        long bytes = 0;
        try (ZipFile zip = new ZipFile(file.toFile())) {
            long total = zip.stream().mapToLong(ZipEntry::getSize).sum();
            for (Enumeration<? extends ZipEntry> entries = zip.entries(); entries.hasMoreElements(); ) {
                ZipEntry entry = entries.nextElement();
                Path target = staging.resolve(entry.getName()).normalize();
                if (!target.startsWith(staging)) {
                    throw new IOException(file + " names a file outside the folder, " + entry.getName()
                            + ": it is not a backup that steel made");
                }
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else if (!entry.getName().equals(ORIGIN_ENTRY)) {
                    restore(zip, entry, target);
                    bytes += entry.getSize();
                    progress.onProgress(bytes, total);
                } else if (entry.getComment() != null) {
                    // the folder of a joined node is private
                    Files.setPosixFilePermissions(staging, PosixFilePermissions.fromString(entry.getComment()));
                }
            }
        }
        Disk.rename(staging, node);
        return node;
    }

    private static void restore(ZipFile zip, ZipEntry entry, Path target) throws IOException {
        Files.createDirectories(target.getParent());
        try (CheckedInputStream in = new CheckedInputStream(zip.getInputStream(entry), new CRC32())) {
            Files.copy(in, target);
            if (in.getChecksum().getValue() != entry.getCrc()) {
                throw new IOException(entry.getName() + " is damaged in " + zip.getName() + ": use another backup");
            }
        }
        if (entry.getComment() != null) {
            Files.setPosixFilePermissions(target, PosixFilePermissions.fromString(entry.getComment()));
        }
        FileTime modifiedTime = entry.getLastModifiedTime();
        if (modifiedTime != null) {
            Files.setLastModifiedTime(target, modifiedTime);
        }
    }
}
