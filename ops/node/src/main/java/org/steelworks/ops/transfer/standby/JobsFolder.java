package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.steelworks.checkpoint.catalog.NewerCopy;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.transfer.range.FileRanges;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Change;
import org.steelworks.ops.transfer.standby.StandbyProtocol.FileFacts;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;

/**
 * Reads this node's jobs folder for the nodes that replicate it. A run is named by its relative path. Preprocessing
 * jobs are excluded, because their documents are on storage that all data nodes share. Uploads are excluded too,
 * because {@link UploadHost} copies them. Not thread-safe.
 */
final class JobsFolder implements Source {
    /** The maximum number of entries in a listing. */
    static final int PAGE_SIZE = 1000;
    /** The maximum number of bytes in a read. */
    static final int MAX_READ_BYTES = 512 << 10;
    /** The number of bytes before a read offset that must match on both nodes. */
    static final int COMPARED_BYTES = 64 << 10;

    /** The suffixes of files that are still being written, or that concern only this node. */
    private static final List<String> TEMP_SUFFIXES =
            List.of(".tmp", ".part", ".next", FolderCopy.TEMP_SUFFIX, NewerCopy.SUFFIX);
    /** A run stays active this long after its lock is released, so that its last writes are replicated. */
    private static final long ACTIVE_GRACE_NS = 120_000_000_000L;

    private final Path dir;
    private final StandbyTracker tracker;
    private final LongSupplier nanoTime;
    private final Map<String, Long> lastLockedNs = new HashMap<>();

    JobsFolder(Path dir, StandbyTracker tracker, LongSupplier nanoTime) {
        this.dir = dir;
        this.tracker = tracker;
        this.nanoTime = nanoTime;
    }

    @Override
    public List<Change> activeRuns() throws IOException {
        long now = nanoTime.getAsLong();
        Path real = dir.toRealPath();
        for (Path run : FolderLock.lockedFolders()) {
            if (run.startsWith(real) && !isPrepareJob(real.relativize(run).toString())) {
                lastLockedNs.put(real.relativize(run).toString(), now);
            }
        }
        lastLockedNs.values().removeIf(seen -> now - seen > ACTIVE_GRACE_NS);
        return lastLockedNs.keySet().stream()
                .sorted()
                .map(run -> new Change(run, tracker.latestVersion(run)))
                .toList();
    }

    static boolean isCopied(String run) {
        return !isPrepareJob(run) && !run.equals(UploadId.FOLDER) && !run.equals(FactFolder.NAME);
    }

    static boolean isPipeline(String run) {
        return run.startsWith(RunKind.PIPELINE.key() + "-") && !run.contains("/");
    }

    private static boolean isPrepareJob(String run) {
        return run.startsWith(RunKind.PREPARE.key() + "-");
    }

    @Override
    public List<String> runs(String after) throws IOException {
        TreeSet<String> runs = new TreeSet<>();
        for (Path job : folders(dir)) {
            String name = job.getFileName().toString();
            if (isCopied(name)) {
                runs.add(name);
                // the stages of a pipeline
                for (Path stage : folders(job)) {
                    if (isRun(stage)) {
                        runs.add(name + "/" + stage.getFileName());
                    }
                }
            }
        }
        return runs.tailSet(after, false).stream().limit(PAGE_SIZE).toList();
    }

    private static List<Path> folders(Path parent) throws IOException {
        return Disk.list(parent, path -> Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS));
    }

    private static boolean isRun(Path folder) {
        return Files.exists(folder.resolve(FolderLock.FILE));
    }

    @Override
    public List<FileFacts> files(String run, boolean subfolders, String after) throws IOException {
        if (tracker.isCatchingUp(run)) {
            throw new IOException(run + " is being compared with the copies on other nodes");
        }
        Path folder = resolve(run);
        TreeMap<String, FileFacts> files = new TreeMap<>();
        Files.walkFileTree(folder, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path path, BasicFileAttributes attributes) {
                boolean skipped = !path.equals(folder)
                        && (!subfolders
                                || isUnfinished(path)
                                || isRun(path)
                                || path.equals(folder.resolve(ReplyFiles.FOLDER)));
                return skipped ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path path, BasicFileAttributes attributes) {
                boolean selected = subfolders != path.getParent().equals(folder);
                if (selected && attributes.isRegularFile() && !isUnfinished(path) && !path.endsWith(FolderLock.FILE)) {
                    String name = folder.relativize(path).toString();
                    files.put(
                            name,
                            new FileFacts(
                                    name,
                                    attributes.size(),
                                    attributes.lastModifiedTime().toMillis()));
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path path, IOException gone) {
                return FileVisitResult.CONTINUE;
            }
        });
        if (!subfolders) {
            addReplies(folder, files);
        }
        return files.tailMap(after, false).values().stream().limit(PAGE_SIZE).toList();
    }

    /** Replies count as top-level files. They are measured after the ledger, so they cover all of its steps. */
    private static void addReplies(Path folder, Map<String, FileFacts> files) throws IOException {
        if (Files.isSymbolicLink(folder.resolve(ReplyFiles.FOLDER))) {
            throw new IOException(folder.resolve(ReplyFiles.FOLDER)
                    + " is a symbolic link, which is never copied: replace it with a folder");
        }
        for (Path file : ReplyFiles.list(folder)) {
            BasicFileAttributes attributes =
                    Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            if (attributes.isRegularFile()) {
                String name = folder.relativize(file).toString();
                files.put(
                        name,
                        new FileFacts(
                                name,
                                attributes.size(),
                                attributes.lastModifiedTime().toMillis()));
            }
        }
    }

    private static boolean isUnfinished(Path path) {
        return TEMP_SUFFIXES.stream().anyMatch(path.getFileName().toString()::endsWith);
    }

    @Override
    public Piece read(String file, long from, String precedingDigest) throws IOException {
        try (FileChannel channel = FileChannel.open(resolve(file))) {
            if (from > channel.size() || !precedingDigest(channel, from).equals(precedingDigest)) {
                return new Piece(new byte[0], true, "");
            }
            return new Piece(FileRanges.read(channel, from, MAX_READ_BYTES), false, "");
        }
    }

    /** The digest of up to {@link #COMPARED_BYTES} bytes that precede an offset. */
    static String precedingDigest(FileChannel channel, long from) throws IOException {
        int length = (int) Math.min(COMPARED_BYTES, from);
        return Digest128.of(ByteBuffer.wrap(FileRanges.read(channel, from - length, length)))
                .hex();
    }

    private Path resolve(String name) throws IOException {
        Path path = FileRanges.resolve(dir, name);
        if (path.equals(dir)) {
            throw new IOException("'" + name + "' is outside the jobs folder");
        }
        return path;
    }
}
