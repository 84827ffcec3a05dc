package org.steelworks.ops.admin.backup;

import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.ops.admin.support.JobsLocation;
import org.steelworks.ops.admin.support.NodeFolder;

/**
 * Backs up a control node into one file: its folder, and its folder of jobs. The node may be running. The backup needs no
 * dump of the database, because the node's witness has all of the journal's facts, and the node has its own copy of the
 * tokens and machines. Jobs refer to their folders by path, so a backup is restored to its original location.
 */
public final class NodeBackup {
    private static final String JOURNAL = "journal.mv.db";
    private static final String ORIGIN_ENTRY = "steel-backup-of";
    /** The path of a folder of jobs outside the node's folder. */
    private static final String JOBS_ENTRY = "steel-backup-of-jobs";

    private static final String JOBS_PREFIX = JOBS_ENTRY + ".d/";
    private static final List<String> UNFINISHED = List.of(".tmp", ".next", ".part", ".copy");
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
     * @throws IOException if the folder is not that of a control node, or a file cannot be read or written
     */
    public static void write(Path node, Path file, Progress progress) throws IOException {
        Path root = node.toRealPath();
        Path staging = file.resolveSibling(file.getFileName() + ".next");
        Path journalFile = NodeFolder.state(root).resolve(JOURNAL);
        try (FileChannel journal = Files.isRegularFile(journalFile)
                ? FileChannel.open(journalFile, StandardOpenOption.READ, StandardOpenOption.WRITE)
                : null) {
            boolean stopped = journal != null && tryLock(journal);
            if (!stopped) {
                requireFacts(root, journal != null);
            }
            Files.deleteIfExists(staging);
            // Only the owner may read the backup, because it contains the tokens.
            Files.createFile(staging, PosixFilePermissions.asFileAttribute(PRIVATE));
            try {
                pack(root, stopped ? journal : null, staging, progress);
                Disk.publish(staging, file);
            } finally {
                Files.deleteIfExists(staging);
            }
        }
    }

    /** The lock ends with the channel. */
    private static boolean tryLock(FileChannel journal) throws IOException {
        try {
            return journal.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    private static void requireFacts(Path root, boolean hasJournal) throws IOException {
        if (FactFolder.in(NodeFolder.state(root)).version(Fact.MARK) == 0) {
            throw new IOException(
                    hasJournal
                            ? "the node in " + root + " is running, and has no copy of its journal yet: try again"
                                    + " in a minute, or stop the node first"
                            : "there are no jobs in " + root + ": name the folder of a control node that has been"
                                    + " part of its cluster, such as steel-cluster/node");
        }
    }

    /** @param journal the locked H2 file of a stopped node, or null. The file of a running node cannot be copied */
    private static void pack(Path root, @Nullable FileChannel journal, Path staging, Progress progress)
            throws IOException {
        Path state = NodeFolder.state(root);
        Optional<Path> jobs = JobsLocation.of(state).filter(Files::isDirectory).filter(dir -> !isInside(dir, root));
        long total = size(root) + (jobs.isPresent() ? size(jobs.get()) : 0);
        AtomicLong done = new AtomicLong();
        Path realStaging = staging.toRealPath();
        try (ZipOutputStream out = new ZipOutputStream(
                new BufferedOutputStream(Files.newOutputStream(staging, StandardOpenOption.WRITE), 1 << 20),
                StandardCharsets.UTF_8)) {
            addLocation(out, ORIGIN_ENTRY, root);
            BackupWriter writer = new BackupWriter(
                    out,
                    path -> path.equals(realStaging)
                            || path.equals(state.resolve(JOURNAL))
                            || (journal == null && UNFINISHED.stream().anyMatch(path.toString()::endsWith)),
                    bytes -> progress.onProgress(Math.min(total, done.addAndGet(bytes)), total));
            if (journal != null) {
                // Closing any other descriptor of the journal would release the lock.
                Path file = state.resolve(JOURNAL);
                writer.add(root.relativize(file).toString(), journal, BackupWriter.attributes(file));
            }
            writer.addContent(root, "");
            if (jobs.isPresent()) {
                addLocation(out, JOBS_ENTRY, jobs.get());
                writer.addContent(jobs.get(), JOBS_PREFIX);
            }
        }
    }

    private static boolean isInside(Path path, Path root) {
        try {
            return path.toRealPath().startsWith(root);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void addLocation(ZipOutputStream out, String name, Path folder) throws IOException {
        ZipEntry entry = new ZipEntry(name);
        entry.setLastModifiedTime(FileTime.fromMillis(System.currentTimeMillis()));
        entry.setComment(PosixFilePermissions.toString(Files.getPosixFilePermissions(folder)));
        out.putNextEntry(entry);
        out.write(folder.toString().getBytes(StandardCharsets.UTF_8));
        out.closeEntry();
    }

    /** An estimate for the progress. */
    private static long size(Path path) {
        File[] entries = Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
                ? path.toFile().listFiles()
                : null;
        return entries == null
                ? path.toFile().length()
                : Stream.of(entries).mapToLong(entry -> size(entry.toPath())).sum();
    }

    /** Returns the path of the node folder from which a backup was made. */
    public static Path originalFolder(Path file) throws IOException {
        try (ZipFile zip = new ZipFile(file.toFile())) {
            ZipEntry originEntry = zip.getEntry(ORIGIN_ENTRY);
            if (originEntry == null) {
                throw new IOException(file + " is not a backup of a node");
            }
            return location(zip, originEntry);
        }
    }

    private static Path location(ZipFile zip, ZipEntry entry) throws IOException {
        try (InputStream in = zip.getInputStream(entry)) {
            return Path.of(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    /**
     * Restores a backup to its original location. The node's folder appears atomically when it is complete. A folder of
     * jobs outside it only gets the entries that it lacks, because those that it has are at least as new.
     *
     * @return the restored folder
     * @throws IOException if the node's folder already exists, or the backup is corrupt
     */
    public static Path restore(Path file, Progress progress) throws IOException {
        Path node = originalFolder(file);
        if (Files.exists(node)) {
            throw new IOException(node + " already exists: move it away first; nothing was changed");
        }
        Path staging = emptyFolder(node.resolveSibling(node.getFileName() + ".restored"));
        try (ZipFile zip = new ZipFile(file.toFile())) {
            Path jobs = zip.getEntry(JOBS_ENTRY) == null ? null : location(zip, zip.getEntry(JOBS_ENTRY));
            Path jobsStaging = jobs == null ? null : emptyFolder(jobs.resolve(".restored.tmp"));
            long total = zip.stream().mapToLong(ZipEntry::getSize).sum();
            long bytes = 0;
            for (ZipEntry entry : Collections.list(zip.entries())) {
                String name = entry.getName();
                if (jobs != null && name.startsWith(JOBS_PREFIX)) {
                    String inJobs = name.substring(JOBS_PREFIX.length());
                    if (Files.notExists(jobs.resolve(Path.of(inJobs).getName(0)), LinkOption.NOFOLLOW_LINKS)) {
                        restore(zip, entry, target(jobsStaging, inJobs, file));
                    }
                } else if (!name.equals(ORIGIN_ENTRY) && !name.equals(JOBS_ENTRY)) {
                    restore(zip, entry, target(staging, name, file));
                }
                bytes += entry.getSize();
                progress.onProgress(bytes, total);
            }
            if (jobs != null) {
                for (Path entry : Disk.list(jobsStaging)) {
                    Disk.rename(entry, jobs.resolve(entry.getFileName()));
                }
                Files.delete(jobsStaging);
            }
            ZipEntry origin = zip.getEntry(ORIGIN_ENTRY);
            // the folder of a joined node is private
            setPermissions(origin, staging);
            FactFolder.in(NodeFolder.state(staging))
                    .write(Fact.of(Fact.RESTORED, System.currentTimeMillis(), origin.getTime()));
        }
        Disk.rename(staging, node);
        return node;
    }

    private static Path emptyFolder(Path folder) throws IOException {
        Disk.delete(folder);
        return Files.createDirectories(folder);
    }

    private static Path target(Path folder, String name, Path backup) throws IOException {
        Path target = folder.resolve(name).normalize();
        if (!target.startsWith(folder)) {
            throw new IOException(
                    backup + " names a file outside the folder, " + name + ": it is not a backup that steel made");
        }
        return target;
    }

    private static void setPermissions(ZipEntry entry, Path target) throws IOException {
        if (entry.getComment() != null) {
            Files.setPosixFilePermissions(target, PosixFilePermissions.fromString(entry.getComment()));
        }
    }

    private static void restore(ZipFile zip, ZipEntry entry, Path target) throws IOException {
        if (entry.isDirectory()) {
            Files.createDirectories(target);
            if (target.endsWith(FactFolder.NAME)) {
                setPermissions(entry, target);
            }
            return;
        }
        Files.createDirectories(target.getParent());
        try (CheckedInputStream in = new CheckedInputStream(zip.getInputStream(entry), new CRC32())) {
            Files.copy(in, target);
            if (in.getChecksum().getValue() != entry.getCrc()) {
                throw new IOException(entry.getName() + " is damaged in " + zip.getName() + ": use another backup");
            }
        }
        setPermissions(entry, target);
        FileTime modifiedTime = entry.getLastModifiedTime();
        if (modifiedTime != null) {
            Files.setLastModifiedTime(target, modifiedTime);
        }
    }
}
