package org.steelworks.ops.admin.backup;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.home.HomePaths;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.ops.admin.support.NodeFolder;

/**
 * Backs up a control node into one zip file: its folder, and its folder of jobs. The node may be running. The backup needs
 * no dump of the database, because the node's witness has all of the journal's facts, and the node has its own copy of the
 * tokens and machines.
 */
public final class NodeBackup {
    private static final String JOURNAL = "journal.mv.db";
    private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rw-------");

    private NodeBackup() {}

    /** Receives the progress in bytes. */
    @FunctionalInterface
    public interface Progress {
        void onProgress(long done, long total);
    }

    /**
     * Writes a backup. The file appears atomically at the end.
     *
     * @param node the node's folder
     * @param requiresOutside false if the operator saves the jobs' folders outside the node's separately
     * @return what the backup lacks
     * @throws IOException if the folder is not that of a control node, or a file cannot be read or written
     */
    public static List<Omission> write(Path node, Path file, boolean requiresOutside, Progress progress)
            throws IOException {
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
                List<Omission> omissions = pack(node, stopped ? journal : null, staging, requiresOutside, progress);
                Disk.publish(staging, file);
                return omissions;
            } catch (FileSystemException namesItsPath) {
                throw namesItsPath;
            } catch (IOException e) {
                throw new IOException(
                        "cannot write " + file + ": " + e.getMessage() + ". Free space there, or give another --out",
                        e);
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
    private static List<Omission> pack(
            Path node, @Nullable FileChannel journal, Path staging, boolean requiresOutside, Progress progress)
            throws IOException {
        Path root = node.toRealPath();
        BackupLayout layout = BackupLayout.of(root, root);
        KnownJobs jobs = new KnownJobs(layout, root);
        LinkRule rule = jobs.linkRule();
        Path journalName = layout.state().resolve(JOURNAL);
        Path journalFile = HomePaths.real(root.resolve(journalName));
        // Closing any other descriptor of the journal would release the lock.
        Set<Path> excluded = Set.of(staging.toRealPath(), journalFile);
        Size size = new Size(journal == null ? 0 : journal.size());
        new NodeWalk(layout, rule, excluded, journal == null, size).run();
        AtomicLong done = new AtomicLong();
        try (BackupWriter writer = new BackupWriter(
                Files.newOutputStream(staging, StandardOpenOption.WRITE),
                bytes -> progress.onProgress(Math.min(size.bytes, done.addAndGet(bytes)), size.bytes))) {
            writer.addText(BackupContents.ORIGIN_ENTRY, root.toString(), Files.getPosixFilePermissions(root));
            writer.addText(BackupContents.FORMAT_ENTRY, BackupContents.FORMAT, PRIVATE);
            if (layout.hasJobsOutside() && Files.isDirectory(layout.jobsDir())) {
                Path dir = layout.jobsDir();
                writer.addText(BackupContents.JOBS_ENTRY, dir.toString(), Files.getPosixFilePermissions(dir));
            }
            if (journal != null) {
                writer.file(journalName, journalFile, journal, NodeWalk.attributes(journalFile));
            }
            NodeWalk walk = new NodeWalk(layout, rule, excluded, journal == null, writer);
            walk.run();
            List<Omission> omissions = new ArrayList<>(walk.omissions());
            omissions.addAll(jobs.omissions(BackupContents.files(writer.items()), walk.missed(), requiresOutside));
            writer.finish(new BackupContents(
                    node.toAbsolutePath().normalize().toString(),
                    layout.jobs().toString(),
                    writer.items(),
                    walk.links(),
                    omissions));
            return omissions;
        }
    }

    /** An estimate for the progress. */
    private static final class Size implements NodeWalk.Visitor {
        private long bytes;

        Size(long bytes) {
            this.bytes = bytes;
        }

        @Override
        public void folder(Path name, PosixFileAttributes attributes) {}

        @Override
        public void file(Path name, Path source, FileChannel file, PosixFileAttributes attributes) {
            bytes += attributes.size();
        }
    }
}
