package org.steelworks.ops.run.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.reward.ReplyStore;

/**
 * A run's recorded replies in {@code replies/}. Each append-only file covers {@link #STEPS_PER_FILE} steps, and only the
 * files of two such ranges are indexed in memory. Readers may run beside the one writer. Thread-safe.
 *
 * <p>A file that has lost entries of steps in the ledger is never written again. New entries go to a <i>continuation</i>
 * with a later name. Copies of the lost file therefore stay intact, and its entries are the oldest again once it is
 * restored.
 */
public final class ReplyFiles implements ReplyStore {
    public static final String FOLDER = "replies";
    static final int STEPS_PER_FILE = 100;

    /** Workers are at most one step apart. */
    private static final int INDEXED_RANGES = 2;

    private static final Pattern NAME = Pattern.compile("steps-([0-9]{1,18})-[0-9]{1,18}(?:\\.([0-9]{1,18}))?\\.jsonl");

    /** @param continuation the time of its creation in milliseconds, or 0 for the first file of a range */
    private record Name(long firstStep, long continuation) {
        static Optional<Name> parse(String text) {
            Matcher name = NAME.matcher(text);
            return name.matches()
                    ? Optional.of(new Name(
                            Long.parseLong(name.group(1)), name.group(2) == null ? 0 : Long.parseLong(name.group(2))))
                    : Optional.empty();
        }

        static Name of(Path file) {
            return parse(file.getFileName().toString()).orElseThrow();
        }

        String text() {
            return "steps-" + firstStep + "-" + (firstStep + STEPS_PER_FILE - 1)
                    + (continuation == 0 ? "" : "." + continuation) + ".jsonl";
        }
    }

    /** The files of {@link #STEPS_PER_FILE} steps, oldest first. */
    private static final class Range {
        final List<ReplyFile> files = new ArrayList<>();
        boolean hasShrunk;

        /** Whether the last file is a continuation that this writer has begun. */
        boolean isContinued;

        /** Whether the files were compared with the ledger's last step. */
        boolean isCompared;
    }

    private final Path run;
    private final Path dir;

    /** Null in a reader. */
    private final LongSupplier lastLedgerStep;

    private final int microBatches;
    private final Map<Long, Range> ranges = new LinkedHashMap<>(4, 1, true);

    private ReplyFiles(Path run, LongSupplier lastLedgerStep, int microBatches) {
        this.microBatches = microBatches;
        this.run = run;
        this.dir = run.resolve(FOLDER);
        this.lastLedgerStep = lastLedgerStep;
    }

    /** Opens the record of a run folder for reading. Nothing is created or changed. */
    public static ReplyFiles reader(Path run) {
        return new ReplyFiles(run, null, 0);
    }

    /**
     * Opens the record for the holder of the folder's lock.
     *
     * @param microBatches their number in a step
     */
    public static ReplyFiles writer(Path run, LongSupplier lastLedgerStep, int microBatches) {
        return new ReplyFiles(run, lastLedgerStep, microBatches);
    }

    /** Whether a path, relative to a run folder, names a file of the record. */
    public static boolean isFile(String name) {
        return name.startsWith(FOLDER + "/")
                && Name.parse(name.substring(FOLDER.length() + 1)).isPresent();
    }

    /** Lists the files of a run's record, by step and age. */
    public static List<Path> list(Path run) throws IOException {
        Path dir = run.resolve(FOLDER);
        if (!Files.isDirectory(dir)) {
            return List.of();
        }
        return Disk.list(dir, file -> isFile(FOLDER + "/" + file.getFileName())).stream()
                .sorted(Comparator.comparing(
                        Name::of, Comparator.comparingLong(Name::firstStep).thenComparingLong(Name::continuation)))
                .toList();
    }

    /** Throws a {@link DamagedRecord} unless every complete line of a file matches its checksum. */
    public static void requireIntact(Path file) throws IOException {
        new ReplyFile(file).scan();
    }

    /**
     * Copies a run's record into another run's folder, durably. The files are not linked, because both runs may append to
     * them.
     */
    public static void copy(Path run, Path target) throws IOException {
        for (Path file : list(run)) {
            Path copy = Disk.createFolders(target.resolve(FOLDER)).resolve(file.getFileName());
            Disk.sync(Files.copy(file, copy, LinkOption.NOFOLLOW_LINKS));
            Disk.syncParent(copy);
        }
    }

    @Override
    public synchronized List<String> entries(ReplyKey key) throws IOException {
        List<String> entries = new ArrayList<>();
        for (ReplyFile file : range(key.step()).files) {
            entries.addAll(file.entries(key));
        }
        return entries;
    }

    @Override
    public synchronized void append(ReplyKey key, String entry) throws IOException {
        if (lastLedgerStep == null) {
            throw new IllegalStateException(dir + " is open for reading only");
        }
        if (entries(key).contains(entry)) {
            return;
        }
        Disk.createInExisting(dir);
        Range range = range(key.step());
        long firstStep = firstStep(key.step());
        if (!range.isContinued && hasLostEntries(range, key)) {
            long newest =
                    range.files.isEmpty() ? 0 : Name.of(last(range).path()).continuation();
            Name name = new Name(firstStep, Math.max(newest + 1, System.currentTimeMillis()));
            range.files.add(new ReplyFile(dir.resolve(name.text())));
            range.isContinued = true;
        } else if (range.files.isEmpty()) {
            range.files.add(new ReplyFile(dir.resolve(new Name(firstStep, 0).text())));
        }
        range.isCompared = true;
        last(range).append(new ReplyLine(key, entry));
    }

    private boolean hasLostEntries(Range range, ReplyKey key) {
        long firstStep = firstStep(key.step());
        long recorded = Math.min(lastLedgerStep.getAsLong(), firstStep + STEPS_PER_FILE - 1);
        return range.hasShrunk
                || (key.step() <= recorded && range.files.stream().noneMatch(file -> file.has(key)))
                || (!range.isCompared && recorded >= firstStep && countKeys(range, recorded) < microBatches);
    }

    /** Whether the record has any entry of a step. */
    public synchronized boolean hasStep(long step) throws IOException {
        return countKeys(range(step), step) > 0;
    }

    private static long countKeys(Range range, long step) {
        return range.files.stream()
                .flatMap(file -> file.keysOf(step))
                .distinct()
                .count();
    }

    /** Whether entries of a step were made after a loss. */
    synchronized boolean isContinued(long step) throws IOException {
        return range(step).files.stream()
                .anyMatch(file -> Name.of(file.path()).continuation() > 0
                        && file.keysOf(step).findAny().isPresent());
    }

    /** Returns the first file for a step's entries, which may not exist. */
    public Path fileOf(long step) {
        return dir.resolve(new Name(firstStep(step), 0).text());
    }

    private Range range(long step) throws IOException {
        long firstStep = firstStep(step);
        Range range = ranges.get(firstStep);
        if (range == null || range.files.stream().anyMatch(ReplyFile::hasShrunk)) {
            boolean hasShrunk = range != null;
            range = new Range();
            range.hasShrunk = hasShrunk;
            for (Path file : list(run)) {
                if (Name.of(file).firstStep() == firstStep) {
                    range.files.add(new ReplyFile(file));
                }
            }
            ranges.put(firstStep, range);
            if (ranges.size() > INDEXED_RANGES) {
                ranges.remove(ranges.keySet().iterator().next());
            }
        }
        for (ReplyFile file : range.files) {
            file.scan();
            if (lastLedgerStep != null) {
                file.sync();
            }
        }
        return range;
    }

    private static ReplyFile last(Range range) {
        return range.files.get(range.files.size() - 1);
    }

    private static long firstStep(long step) {
        return Math.floorDiv(step - 1, STEPS_PER_FILE) * STEPS_PER_FILE + 1;
    }
}
