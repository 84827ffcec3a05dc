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
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.catalog.NewerCopy;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reward.ReplyStore;
import org.steelworks.ops.run.files.ReplyFiles;
import org.steelworks.ops.run.folder.FolderLock;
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
    static final long LOCK_WAIT_NS = TimeUnit.SECONDS.toNanos(1);

    private static final String EVENTS = "events.jsonl";
    private static final FileFacts NO_LOG = new FileFacts("", 0, 0);
    private static final Pattern CHECKPOINT_FILE = Pattern.compile(CheckpointLocation.FOLDER + "/step-(\\d{1,18})/");
    private static final Pattern QUARANTINED_CHECKPOINT =
            Pattern.compile("(" + CheckpointLocation.FOLDER + "/step-\\d+)\\.doubtful");
    /** Matches the append-only logs. */
    private static final Pattern LOGS = Pattern.compile("(ledger|metrics|events)\\.jsonl|tensorboard/.*");

    private static final int TAIL_REPAIR_BYTES = JobsFolder.MAX_READ_BYTES / 2;
    private static final Pattern CHECKPOINT = Pattern.compile("step-\\d+");

    /** Copies the run's replies, and then its top-level files, such as the ledger, metrics, events and recipe. */
    void copyTopLevelFiles(String run) throws IOException {
        // read the local ledger first, so that the concurrent copier's writes are not mistaken for newer steps
        FileFacts local = localLog(run);
        List<FileFacts> files = listAllFiles(run, false);
        if (files.isEmpty()) {
            // The folder is deleted or still empty. Taking the lock would create it here.
            return;
        } else if (isAhead(local, log(files, local))) {
            throw new IOException("the copy of " + run + " here has later steps and is left unchanged");
        }
        try (FolderLock lock = lock(run)) {
            for (FileFacts file : files.stream()
                    .sorted(Comparator.comparing(each -> !ReplyFiles.isFile(each.name())))
                    .toList()) {
                copyFile(run, file);
            }
        }
    }

    /** Copies the run's subfolders, newest checkpoint first. */
    void copySubfolders(String run) throws IOException {
        List<FileFacts> files = listAllFiles(run, true);
        copyAll(run, files);
        deleteRemovedCheckpoints(run, files.stream().map(FileFacts::name).toList());
    }

    /** Whether the source has later steps, or the same steps and a later checkpoint. */
    boolean isBehind(String run) throws IOException {
        FileFacts local = localLog(run);
        List<FileFacts> files = listAllFiles(run, false);
        FileFacts remote = log(files, local);
        if (remote.bytes() != local.bytes() || !local.name().equals(StepLedgerFile.FILE)) {
            return isAhead(remote, local);
        }
        return newestStep(listAllFiles(run, true).stream().map(FileFacts::name).toList())
                > NewerCopy.newestStep(dir.resolve(run).resolve(CheckpointLocation.FOLDER));
    }

    private static long newestStep(Collection<String> files) {
        return files.stream()
                .map(CHECKPOINT_FILE::matcher)
                .filter(Matcher::lookingAt)
                .mapToLong(name -> Long.parseLong(name.group(1)))
                .max()
                .orElse(0);
    }

    /**
     * Copies everything from a source that {@linkplain #isBehind is ahead}. Keeps local checkpoints that the source lacks,
     * because it may not have copied them yet.
     */
    void catchUp(String run) throws IOException {
        for (String checkpoint :
                listAllFiles(run, true).stream().map(FileFacts::name).toList()) {
            Matcher quarantined = QUARANTINED_CHECKPOINT.matcher(checkpoint);
            if (quarantined.lookingAt()) {
                // The source quarantined this checkpoint. If the step was saved again under the same name, it is copied
                // below.
                Disk.delete(dir.resolve(run).resolve(quarantined.group(1)));
            }
        }
        copyAll(run, listAllFiles(run, true));
    }

    /**
     * A log must be both longer and newer, because a partitioned coordinator may have more steps than its successor.
     */
    private static boolean isAhead(FileFacts log, FileFacts other) {
        if (!log.name().equals(other.name())) {
            return log.name().equals(StepLedgerFile.FILE)
                    ? log.bytes() > 0
                    : other.name().isEmpty();
        }
        return log.bytes() > other.bytes() && log.modifiedMs() > other.modifiedMs();
    }

    /** Returns the source's file that shows how far the job has come: the ledger if either side has one. */
    private static FileFacts log(List<FileFacts> files, FileFacts local) {
        return Stream.of(StepLedgerFile.FILE, EVENTS)
                .filter(name ->
                        name.equals(StepLedgerFile.FILE) || !local.name().equals(StepLedgerFile.FILE))
                .flatMap(name -> files.stream().filter(file -> file.name().equals(name)))
                .findFirst()
                .orElse(NO_LOG);
    }

    /** A job that does not train has only its events. */
    private FileFacts localLog(String run) throws IOException {
        for (String name : List.of(StepLedgerFile.FILE, EVENTS)) {
            Path file = dir.resolve(run).resolve(name);
            if (Files.exists(file)) {
                return new FileFacts(
                        name, Files.size(file), Files.getLastModifiedTime(file).toMillis());
            }
        }
        return NO_LOG;
    }

    /** @param files the source's files in subfolders */
    private void copyAll(String run, List<FileFacts> files) throws IOException {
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
    }

    private FolderLock lock(String run) throws IOException {
        return FolderLock.acquireForCopy(Disk.createFolders(dir.resolve(run)), LOCK_WAIT_NS);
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
        boolean isReplies = ReplyFiles.isFile(file.name());
        if (isReplies && localBytes > file.bytes() && startsWithSource(name, target, file.bytes())) {
            return; // The source may have lost entries.
        }
        // Ledger lines beyond the listed size may belong to replies that were not listed.
        long limit = isReplies || file.name().equals(StepLedgerFile.FILE) ? file.bytes() : Long.MAX_VALUE;
        boolean complete =
                localBytes > 0 && localBytes < file.bytes() && appendMissing(name, target, file.bytes(), limit);
        if (!complete && LOGS.matcher(file.name()).matches() && localBytes > TAIL_REPAIR_BYTES) {
            complete = repairTail(name, target, limit) && appendMissing(name, target, file.bytes(), limit);
        }
        if (!complete) {
            Files.createDirectories(target.getParent());
            Path temporary = target.resolveSibling(target.getFileName() + TEMP_SUFFIX);
            Files.deleteIfExists(temporary);
            if (!appendMissing(name, temporary, file.bytes(), limit)) {
                throw new IOException(name + " was rewritten while it was copied");
            }
            if (!isReplies || localBytes == 0 || mayReplaceReplies(name, temporary, target)) {
                Disk.rename(temporary, target);
            }
        }
        Files.setLastModifiedTime(target, FileTime.fromMillis(file.modifiedMs()));
    }

    private boolean startsWithSource(String name, Path target, long bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(target)) {
            Piece rest = source.read(name, bytes, JobsFolder.precedingDigest(channel, bytes));
            return !rest.other();
        }
    }

    /** Damaged replies never replace a copy. If the copy lacks later entries, the ledger must not advance either. */
    private static boolean mayReplaceReplies(String name, Path fetched, Path target) throws IOException {
        try {
            ReplyFiles.requireIntact(fetched);
            return true;
        } catch (ReplyStore.DamagedRecord e) {
            boolean lacksEntries = Files.size(fetched) > Files.size(target);
            Files.delete(fetched);
            if (lacksEntries) {
                throw new IOException(
                        name
                                + " is damaged on the node that runs the jobs, so the copy here is left unchanged. Repair it there from "
                                + target,
                        e);
            }
            return false;
        }
    }

    /**
     * Replaces a log's tail with the source's. After a failover, the last lines may come from the previous coordinator.
     * Truncates only from the first differing byte. Returns false if the files differ before the tail.
     */
    private boolean repairTail(String name, Path target, long limit) throws IOException {
        try (FileChannel channel = FileChannel.open(target, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long from = channel.size() - TAIL_REPAIR_BYTES;
            Piece response = source.read(name, from, JobsFolder.precedingDigest(channel, from));
            ByteBuffer local = ByteBuffer.allocate(TAIL_REPAIR_BYTES);
            if (response.other() || from > limit || !Disk.read(channel, local, from)) {
                return false;
            }
            byte[] tail = upTo(response, from, limit);
            int firstMismatch = Arrays.mismatch(local.array(), tail);
            if (firstMismatch >= 0) {
                channel.truncate(from + firstMismatch).position(from + firstMismatch);
                Disk.write(channel, ByteBuffer.wrap(tail).position(firstMismatch));
            }
            return true;
        }
    }

    /**
     * Appends from the source until the file has at least {@code bytes} bytes. Returns false if its content differs
     * from the source's.
     *
     * @param limit the size beyond which nothing is appended, although the source has grown
     */
    private boolean appendMissing(String name, Path target, long bytes, long limit) throws IOException {
        try (FileChannel channel = FileChannel.open(
                target, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            while (channel.size() < bytes) {
                long from = channel.size();
                Piece response = source.read(name, from, JobsFolder.precedingDigest(channel, from));
                if (response.other() || response.bytes().length == 0) {
                    return false;
                }
                ByteBuffer chunk = ByteBuffer.wrap(upTo(response, from, limit));
                while (chunk.hasRemaining()) {
                    channel.write(chunk, from + chunk.position());
                }
            }
            return true;
        }
    }

    private static byte[] upTo(Piece piece, long from, long limit) {
        return piece.bytes().length <= limit - from
                ? piece.bytes()
                : Arrays.copyOf(piece.bytes(), (int) (limit - from));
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
            if (!appendMissing(run + "/" + file.name(), part, file.bytes(), Long.MAX_VALUE)) {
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
     * Deletes the checkpoints that the source has deleted or set aside. A checkpoint after the source's newest stays unless
     * it was set aside, because the source may be the older copy.
     */
    private void deleteRemovedCheckpoints(String run, List<String> sourceFiles) throws IOException {
        Path checkpoints = dir.resolve(run).resolve(CheckpointLocation.FOLDER);
        long newest = newestStep(sourceFiles);
        Set<String> folders = sourceFiles.stream()
                .map(Path::of)
                .filter(file -> file.getNameCount() > 2 && file.startsWith(CheckpointLocation.FOLDER))
                .map(file -> file.getName(1).toString())
                .collect(Collectors.toSet());
        for (Path folder : Files.isDirectory(checkpoints) ? Disk.list(checkpoints) : List.<Path>of()) {
            String name = folder.getFileName().toString().replace(TEMP_SUFFIX, "");
            boolean removed = newestStep(List.of(CheckpointLocation.FOLDER + "/" + name + "/")) < newest
                    || folders.contains(name + CheckpointCatalog.QUARANTINE_SUFFIX);
            if (CHECKPOINT.matcher(name).matches() && !folders.contains(name) && removed) {
                try (FolderLock lock = lock(run)) {
                    Disk.delete(folder);
                }
            }
        }
    }
}
