package org.steelworks.ops.transfer.standby;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.run.files.FolderLock;
import org.steelworks.ops.transfer.standby.StandbyProtocol.FileFacts;
import org.steelworks.ops.transfer.standby.StandbyProtocol.Piece;

/**
 * Replicates a run folder from another control node. Files that have grown are appended to. Other files, and whole
 * checkpoints, are written under a temporary name and renamed, so a resumed run sees either the old or the new version.
 *
 * <p>Holds the run's lock during changes. Fails if the local folder is in use, or is ahead of the source.
 *
 * @param dir the jobs folder
 */
record FolderCopy(Path dir, Source source) {
    static final String TEMP_SUFFIX = ".copy";

    /** Top-level files and subfolders are copied concurrently, and each copier holds the lock briefly. */
    private static final long LOCK_WAIT_NS = TimeUnit.SECONDS.toNanos(1);

    private static final FileFacts NO_LEDGER = new FileFacts(StepLedgerFile.FILE, 0, 0);
    private static final Pattern QUARANTINED_CHECKPOINT =
            Pattern.compile("(" + CheckpointLocation.FOLDER + "/step-\\d+)\\.doubtful");
    /** Matches the append-only logs. */
    private static final Pattern LOGS = Pattern.compile("(ledger|metrics|events)\\.jsonl|tensorboard/.*");

    private static final int TAIL_REPAIR_BYTES = JobsFolder.MAX_READ_BYTES / 2;
    private static final Pattern CHECKPOINT = Pattern.compile("step-\\d+");

    /** Copies the run's top-level files, such as the ledger, metrics, events, recipe and data record. */
    void copyTopLevelFiles(String run) throws IOException {
        // read the local ledger first, so that the concurrent copier's writes are not mistaken for newer steps
        FileFacts local = localLedger(run);
        List<FileFacts> files = listAllFiles(run, false);
        if (isAhead(local, ledger(files))) {
            throw new IOException("the copy of " + run + " here has later steps and is left unchanged");
        }
        try (FolderLock lock = lock(run)) {
            for (FileFacts file : files) {
                copyFile(run, file);
            }
        }
    }

    /** Copies the run's subfolders, newest checkpoint first. */
    void copySubfolders(String run) throws IOException {
        Set<String> checkpoints = copyAll(run);
        if (!checkpoints.isEmpty()) {
            deleteRemovedCheckpoints(run, checkpoints);
        }
    }

    /**
     * Copies everything if the source is ahead. Keeps local checkpoints that the source lacks, because it may not have
     * copied them yet.
     *
     * @return whether the source was ahead
     */
    boolean catchUp(String run) throws IOException {
        if (!isAhead(ledger(listAllFiles(run, false)), localLedger(run))) {
            return false;
        }
        for (String checkpoint :
                listAllFiles(run, true).stream().map(FileFacts::name).toList()) {
            Matcher quarantined = QUARANTINED_CHECKPOINT.matcher(checkpoint);
            if (quarantined.lookingAt()) {
                // The source quarantined this checkpoint. If the step was saved again under the same name, it is copied
                // below.
                Disk.delete(dir.resolve(run).resolve(quarantined.group(1)));
            }
        }
        copyAll(run);
        return true;
    }

    /**
     * A ledger must be both longer and newer, because a partitioned coordinator may have more steps than its successor.
     */
    private static boolean isAhead(FileFacts ledger, FileFacts other) {
        return ledger.bytes() > other.bytes() && ledger.modifiedMs() > other.modifiedMs();
    }

    private static FileFacts ledger(List<FileFacts> files) {
        return files.stream()
                .filter(file -> file.name().equals(StepLedgerFile.FILE))
                .findAny()
                .orElse(NO_LEDGER);
    }

    private FileFacts localLedger(String run) throws IOException {
        Path file = dir.resolve(run).resolve(StepLedgerFile.FILE);
        return Files.exists(file)
                ? new FileFacts(
                        StepLedgerFile.FILE,
                        Files.size(file),
                        Files.getLastModifiedTime(file).toMillis())
                : NO_LEDGER;
    }

    /** @return the names of the source's checkpoints */
    private Set<String> copyAll(String run) throws IOException {
        List<FileFacts> files = listAllFiles(run, true);
        copyTopLevelFiles(run); // as at the source, a checkpoint may appear only after the ledger has its steps
        TreeMap<String, List<FileFacts>> checkpoints = new TreeMap<>(Comparator.reverseOrder());
        for (FileFacts file : files) {
            Path name = Path.of(file.name());
            boolean inCheckpoint = name.getNameCount() > 2
                    && name.startsWith(CheckpointLocation.FOLDER)
                    && CHECKPOINT.matcher(name.getName(1).toString()).matches();
            if (inCheckpoint) {
                checkpoints
                        .computeIfAbsent(name.getName(1).toString(), folder -> new ArrayList<>())
                        .add(file);
            } else {
                try (FolderLock lock = lock(run)) {
                    copyFile(run, file);
                }
            }
        }
        for (Map.Entry<String, List<FileFacts>> checkpoint : checkpoints.entrySet()) {
            copyCheckpoint(run, checkpoint.getKey(), checkpoint.getValue());
        }
        return checkpoints.keySet();
    }

    private FolderLock lock(String run) throws IOException {
        return FolderLock.acquireUnfenced(Disk.createFolders(dir.resolve(run)), LOCK_WAIT_NS);
    }

    private List<FileFacts> listAllFiles(String run, boolean subfolders) throws IOException {
        List<FileFacts> files = new ArrayList<>();
        List<FileFacts> page = source.files(run, subfolders, "");
        while (!page.isEmpty()) {
            files.addAll(page);
            page = source.files(run, subfolders, page.get(page.size() - 1).name());
        }
        return files;
    }

    // ---- one file

    private void copyFile(String run, FileFacts file) throws IOException {
        Path target = dir.resolve(run).resolve(file.name());
        long localBytes = Files.isRegularFile(target) ? Files.size(target) : 0;
        boolean same = localBytes == file.bytes()
                && Files.exists(target)
                && Files.getLastModifiedTime(target).toMillis() == file.modifiedMs();
        if (same) {
            return;
        }
        String name = run + "/" + file.name();
        boolean complete = localBytes > 0 && localBytes < file.bytes() && appendMissing(name, target, file.bytes());
        if (!complete && LOGS.matcher(file.name()).matches() && localBytes > TAIL_REPAIR_BYTES) {
            complete = repairTail(name, target) && appendMissing(name, target, file.bytes());
        }
        if (!complete) {
            Files.createDirectories(target.getParent());
            Path temporary = target.resolveSibling(target.getFileName() + TEMP_SUFFIX);
            Files.deleteIfExists(temporary);
            if (!appendMissing(name, temporary, file.bytes())) {
                throw new IOException(name + " was rewritten while it was copied");
            }
            Disk.rename(temporary, target);
        }
        Files.setLastModifiedTime(target, FileTime.fromMillis(file.modifiedMs()));
    }

    /**
     * Replaces a log's tail with the source's. After a failover, the last lines may come from the previous coordinator.
     * Truncates only from the first differing byte. Returns false if the files differ before the tail.
     */
    private boolean repairTail(String name, Path target) throws IOException {
        try (FileChannel channel = FileChannel.open(target, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long from = channel.size() - TAIL_REPAIR_BYTES;
            Piece response = source.read(name, from, JobsFolder.precedingDigest(channel, from));
            ByteBuffer local = ByteBuffer.allocate(TAIL_REPAIR_BYTES);
            if (response.other() || !Disk.read(channel, local, from)) {
                return false;
            }
            int firstMismatch = Arrays.mismatch(local.array(), response.bytes());
            if (firstMismatch >= 0) {
                channel.truncate(from + firstMismatch).position(from + firstMismatch);
                Disk.write(channel, ByteBuffer.wrap(response.bytes()).position(firstMismatch));
            }
            return true;
        }
    }

    /**
     * Appends from the source until the file has at least {@code bytes} bytes. Returns false if its content differs
     * from the source's.
     */
    private boolean appendMissing(String name, Path target, long bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(
                target, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            while (channel.size() < bytes) {
                long from = channel.size();
                Piece response = source.read(name, from, JobsFolder.precedingDigest(channel, from));
                if (response.other() || response.bytes().length == 0) {
                    return false;
                }
                ByteBuffer chunk = ByteBuffer.wrap(response.bytes());
                while (chunk.hasRemaining()) {
                    channel.write(chunk, from + chunk.position());
                }
            }
            return true;
        }
    }

    // ---- checkpoints

    private void copyCheckpoint(String run, String name, List<FileFacts> files) throws IOException {
        Path checkpoints = dir.resolve(run).resolve(CheckpointLocation.FOLDER);
        Path target = checkpoints.resolve(name);
        if (isUpToDate(target, name, files)) {
            return;
        }
        Path temporary = Files.createDirectories(checkpoints.resolve(name + TEMP_SUFFIX));
        for (FileFacts file : files) {
            Path part = temporary.resolve(relativePath(name, file));
            Files.createDirectories(part.getParent());
            if (!appendMissing(run + "/" + file.name(), part, file.bytes())) {
                Disk.delete(temporary);
                throw new IOException(run + "/" + file.name() + " was rewritten while it was copied");
            }
            Files.setLastModifiedTime(part, FileTime.fromMillis(file.modifiedMs()));
        }
        try (FolderLock lock = lock(run)) {
            if (Files.exists(target)) {
                Disk.delete(target);
            }
            Disk.rename(temporary, target);
        }
    }

    private static Path relativePath(String checkpoint, FileFacts file) {
        return Path.of(CheckpointLocation.FOLDER, checkpoint).relativize(Path.of(file.name()));
    }

    /**
     * Compares sizes and modification times, because a step recomputed with other data or machines has a checkpoint of
     * the same name.
     */
    private static boolean isUpToDate(Path target, String checkpoint, List<FileFacts> files) throws IOException {
        for (FileFacts file : files) {
            Path part = target.resolve(relativePath(checkpoint, file));
            if (!Files.isRegularFile(part)
                    || Files.size(part) != file.bytes()
                    || Files.getLastModifiedTime(part).toMillis() != file.modifiedMs()) {
                return false;
            }
        }
        return true;
    }

    /**
     * Deletes the checkpoints that the source has deleted or set aside. Not called if the source has none, because its
     * disk may be new.
     */
    private void deleteRemovedCheckpoints(String run, Set<String> kept) throws IOException {
        Path checkpoints = dir.resolve(run).resolve(CheckpointLocation.FOLDER);
        for (Path folder : Disk.list(checkpoints)) {
            String name = folder.getFileName().toString().replace(TEMP_SUFFIX, "");
            if (CHECKPOINT.matcher(name).matches() && !kept.contains(name)) {
                try (FolderLock lock = lock(run)) {
                    Disk.delete(folder);
                }
            }
        }
    }
}
