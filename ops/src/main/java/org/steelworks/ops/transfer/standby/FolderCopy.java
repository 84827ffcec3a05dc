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
 * Makes this node's folder of a run what another's is. Files that have grown get what they lack; others are written aside and
 * renamed, checkpoints as a whole, so that whoever goes on with the run finds each as it was or as it is. Holds the run's lock while it
 * changes what is there, and fails where somebody works in the folder, or where it is ahead of the other.
 *
 * @param dir folder of the jobs
 */
record FolderCopy(Path dir, Source source) {
    static final String UNFINISHED = ".copy";

    /** Records and the rest are copied side by side: either has the lock for a moment. */
    private static final long LOCK_WAIT_NS = TimeUnit.SECONDS.toNanos(1);

    private static final FileFacts NO_LEDGER = new FileFacts(StepLedgerFile.FILE, 0, 0);
    private static final Pattern DOUBTED = Pattern.compile("(" + CheckpointLocation.FOLDER + "/step-\\d+)\\.doubtful");
    /** Files that grow with a run, and change only at their end. */
    private static final Pattern LOGS = Pattern.compile("(ledger|metrics|events)\\.jsonl|tensorboard/.*");

    private static final int REPAIRED_BYTES = JobsFolder.PIECE / 2;
    private static final Pattern CHECKPOINT = Pattern.compile("step-\\d+");

    /** The files that lie in the run's folder: ledger, metrics, events, recipe, record of the data. */
    void records(String run) throws IOException {
        // looked at first: the two that copy side by side must not take each other's work for later steps
        FileFacts own = ownLedger(run);
        List<FileFacts> files = all(run, false);
        if (isAhead(own, ledger(files))) {
            throw new IOException("the copy of " + run + " here has later steps and is left unchanged");
        }
        try (FolderLock lock = lock(run)) {
            for (FileFacts file : files) {
                bring(run, file);
            }
        }
    }

    /** What lies in folders within the run's, the newest checkpoint first. */
    void rest(String run) throws IOException {
        Set<String> checkpoints = bringAll(run);
        if (!checkpoints.isEmpty()) {
            letGo(run, checkpoints);
        }
    }

    /**
     * Everything, where the other's copy is ahead. Checkpoints that it lacks stay, for it may not have come to them yet.
     *
     * @return whether it was
     */
    boolean catchUp(String run) throws IOException {
        if (!isAhead(ledger(all(run, false)), ownLedger(run))) {
            return false;
        }
        for (String checkpoint : all(run, true).stream().map(FileFacts::name).toList()) {
            Matcher doubted = DOUBTED.matcher(checkpoint);
            if (doubted.lookingAt()) {
                // one that was saved anew under its name comes with the rest
                Disk.delete(dir.resolve(run).resolve(doubted.group(1)));
            }
        }
        bringAll(run);
        return true;
    }

    /** Longer alone is not enough: a coordinator that was cut off may have more steps than its successor so far. */
    private static boolean isAhead(FileFacts ledger, FileFacts other) {
        return ledger.bytes() > other.bytes() && ledger.modifiedMs() > other.modifiedMs();
    }

    private static FileFacts ledger(List<FileFacts> records) {
        return records.stream()
                .filter(file -> file.name().equals(StepLedgerFile.FILE))
                .findAny()
                .orElse(NO_LEDGER);
    }

    private FileFacts ownLedger(String run) throws IOException {
        Path file = dir.resolve(run).resolve(StepLedgerFile.FILE);
        return Files.exists(file)
                ? new FileFacts(
                        StepLedgerFile.FILE,
                        Files.size(file),
                        Files.getLastModifiedTime(file).toMillis())
                : NO_LEDGER;
    }

    /** @return the other's checkpoints */
    private Set<String> bringAll(String run) throws IOException {
        List<FileFacts> files = all(run, true);
        records(run); // a checkpoint is published once the ledger has its steps: that has to be so here, too
        TreeMap<String, List<FileFacts>> checkpoints = new TreeMap<>(Comparator.reverseOrder());
        for (FileFacts file : files) {
            Path name = Path.of(file.name());
            boolean ofCheckpoint = name.getNameCount() > 2
                    && name.startsWith(CheckpointLocation.FOLDER)
                    && CHECKPOINT.matcher(name.getName(1).toString()).matches();
            if (ofCheckpoint) {
                checkpoints
                        .computeIfAbsent(name.getName(1).toString(), folder -> new ArrayList<>())
                        .add(file);
            } else {
                try (FolderLock lock = lock(run)) {
                    bring(run, file);
                }
            }
        }
        for (Map.Entry<String, List<FileFacts>> checkpoint : checkpoints.entrySet()) {
            bringCheckpoint(run, checkpoint.getKey(), checkpoint.getValue());
        }
        return checkpoints.keySet();
    }

    private FolderLock lock(String run) throws IOException {
        return FolderLock.borrow(Files.createDirectories(dir.resolve(run)), LOCK_WAIT_NS);
    }

    private List<FileFacts> all(String run, boolean within) throws IOException {
        List<FileFacts> files = new ArrayList<>();
        List<FileFacts> page = source.files(run, within, "");
        while (!page.isEmpty()) {
            files.addAll(page);
            page = source.files(run, within, page.get(page.size() - 1).name());
        }
        return files;
    }

    // ---- one file

    private void bring(String run, FileFacts file) throws IOException {
        Path to = dir.resolve(run).resolve(file.name());
        long has = Files.isRegularFile(to) ? Files.size(to) : 0;
        boolean same = has == file.bytes()
                && Files.exists(to)
                && Files.getLastModifiedTime(to).toMillis() == file.modifiedMs();
        if (same) {
            return;
        }
        String name = run + "/" + file.name();
        boolean complete = has > 0 && has < file.bytes() && add(name, to, file.bytes());
        if (!complete && LOGS.matcher(file.name()).matches() && has > REPAIRED_BYTES) {
            complete = repairEnd(name, to) && add(name, to, file.bytes());
        }
        if (!complete) {
            Files.createDirectories(to.getParent());
            Path aside = to.resolveSibling(to.getFileName() + UNFINISHED);
            Files.deleteIfExists(aside);
            if (!add(name, aside, file.bytes())) {
                throw new IOException(name + " was rewritten while it was copied");
            }
            Disk.rename(aside, to);
        }
        Files.setLastModifiedTime(to, FileTime.fromMillis(file.modifiedMs()));
    }

    /**
     * Gives a log the source's end. After a failover, the last lines may be those of the earlier coordinator. Only bytes from the first
     * difference on are cut. Returns false if the files differ further up.
     */
    private boolean repairEnd(String name, Path to) throws IOException {
        try (FileChannel channel = FileChannel.open(to, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long from = channel.size() - REPAIRED_BYTES;
            Piece piece = source.read(name, from, JobsFolder.before(channel, from));
            ByteBuffer own = ByteBuffer.allocate(REPAIRED_BYTES);
            if (piece.other() || !Disk.read(channel, own, from)) {
                return false;
            }
            int first = Arrays.mismatch(own.array(), piece.bytes());
            if (first >= 0) {
                channel.truncate(from + first).position(from + first);
                Disk.write(channel, ByteBuffer.wrap(piece.bytes()).position(first));
            }
            return true;
        }
    }

    /** Adds what the file lacks of so many bytes; false where it has others than the source. */
    private boolean add(String name, Path to, long bytes) throws IOException {
        try (FileChannel channel =
                FileChannel.open(to, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            while (channel.size() < bytes) {
                long from = channel.size();
                Piece piece = source.read(name, from, JobsFolder.before(channel, from));
                if (piece.other() || piece.bytes().length == 0) {
                    return false;
                }
                ByteBuffer more = ByteBuffer.wrap(piece.bytes());
                while (more.hasRemaining()) {
                    channel.write(more, from + more.position());
                }
            }
            return true;
        }
    }

    // ---- checkpoints

    private void bringCheckpoint(String run, String name, List<FileFacts> files) throws IOException {
        Path checkpoints = dir.resolve(run).resolve(CheckpointLocation.FOLDER);
        Path to = checkpoints.resolve(name);
        if (isHere(to, name, files)) {
            return;
        }
        Path aside = Files.createDirectories(checkpoints.resolve(name + UNFINISHED));
        for (FileFacts file : files) {
            Path part = aside.resolve(within(name, file));
            Files.createDirectories(part.getParent());
            if (!add(run + "/" + file.name(), part, file.bytes())) {
                Disk.delete(aside);
                throw new IOException(run + "/" + file.name() + " was rewritten while it was copied");
            }
            Files.setLastModifiedTime(part, FileTime.fromMillis(file.modifiedMs()));
        }
        try (FolderLock lock = lock(run)) {
            if (Files.exists(to)) {
                Disk.delete(to);
            }
            Disk.rename(aside, to);
        }
    }

    private static Path within(String checkpoint, FileFacts file) {
        return Path.of(CheckpointLocation.FOLDER, checkpoint).relativize(Path.of(file.name()));
    }

    /** A step that was computed again, from other data or on other machines, has a checkpoint of the same name. */
    private static boolean isHere(Path to, String checkpoint, List<FileFacts> files) throws IOException {
        for (FileFacts file : files) {
            Path part = to.resolve(within(checkpoint, file));
            if (!Files.isRegularFile(part)
                    || Files.size(part) != file.bytes()
                    || Files.getLastModifiedTime(part).toMillis() != file.modifiedMs()) {
                return false;
            }
        }
        return true;
    }

    /** Those that the source has let go or set aside. Where it has none at all, its disk may be new. */
    private void letGo(String run, Set<String> kept) throws IOException {
        Path checkpoints = dir.resolve(run).resolve(CheckpointLocation.FOLDER);
        for (Path folder : Disk.list(checkpoints)) {
            String name = folder.getFileName().toString().replace(UNFINISHED, "");
            if (CHECKPOINT.matcher(name).matches() && !kept.contains(name)) {
                try (FolderLock lock = lock(run)) {
                    Disk.delete(folder);
                }
            }
        }
    }
}
