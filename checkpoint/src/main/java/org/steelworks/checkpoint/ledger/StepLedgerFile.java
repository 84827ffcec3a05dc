package org.steelworks.checkpoint.ledger;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.ledger.Fork;
import org.steelworks.core.ledger.ReplayRule;
import org.steelworks.core.ledger.StepRecord;

/**
 * {@code ledger.jsonl}: one line per stable step, steps 1, 2, 3, … without a gap, only ever added to. A step that is
 * there already is compared, never written again. A chapter but the first begins with a line of its own and goes on behind
 * its opening step; lines of later steps before it stay, are superseded and count no more. Owned by one thread; {@link
 * #durableThrough} may be read by any.
 */
public final class StepLedgerFile implements Closeable {
    /** Name of the file in a run's folder. */
    public static final String FILE = "ledger.jsonl";

    /** What became of a record. */
    public sealed interface Answer {}

    /** It is the newest line now; durable after the next {@link #sync}. */
    public record Appended(long step) implements Answer {}

    /** The step was there and is the same. */
    public record Repeated(String reason) implements Answer {}

    /** The step was there and is not the same; the file is as it was. */
    public record Differs(String reason) implements Answer {}

    private final String name;
    private final RecordPlaces places;
    private final JsonLinesFile lines;
    private volatile long durable;

    private StepLedgerFile(String name, RecordPlaces places, JsonLinesFile lines) {
        this.name = name;
        this.places = places;
        this.lines = lines;
        this.durable = places.lastStep();
    }

    /**
     * Opens or creates the ledger of a run, cutting a torn last line. Reads only the lines after its {@link Bookmark}.
     *
     * @param folder the run's folder in the store
     * @throws org.steelworks.checkpoint.format.FormatException where a line before the last is damaged or a step is missing
     */
    public static StepLedgerFile open(Store store, String folder) throws IOException {
        String path = AtomicPublish.join(folder, FILE);
        RecordPlaces places = new RecordPlaces(store, path);
        LineScan scan = new LineScan(store.describe(path), places::scanned);
        Bookmark mark = bookmark(store, folder);
        mark.read(RecordPlaces.State.class).ifPresent(state -> {
            places.restore(state);
            scan.skipTo(state.scan());
        });
        JsonLinesFile lines = JsonLinesFile.open(
                store, folder, FILE, scan, () -> mark.moveTo(scan.wholeBytes(), () -> places.state(scan)));
        return new StepLedgerFile(store.describe(path), places, lines);
    }

    static Bookmark bookmark(Store store, String folder) {
        return new Bookmark(store, folder, FILE, FILE);
    }

    /**
     * Records a stable step: adds it, or compares it with what was recorded before.
     *
     * @throws IllegalArgumentException where steps before it were never recorded
     */
    public Answer record(StepRecord record) throws IOException {
        if (record.step() > lastStep() + 1) {
            throw new IllegalArgumentException(name + ": step " + record.step() + " comes after step " + lastStep()
                    + ": steps between were not recorded");
        }
        if (record.step() <= lastStep()) {
            ReplayRule.Decision decision = ReplayRule.decide(read(record.step()), record);
            return decision instanceof ReplayRule.Differs
                    ? new Differs(decision.reason())
                    : new Repeated(decision.reason());
        }
        lines.append(RecordLine.write(record));
        return new Appended(record.step());
    }

    /**
     * Begins the next chapter; durable once this returns. Steps recorded beyond its opening step are superseded.
     *
     * @throws IOException where the disk refused: the chapter may have begun or not, so the file must be opened again
     */
    public void begin(Chapter chapter) throws IOException {
        if (chapter.number() != chapter().number() + 1 || chapter.step() > lastStep()) {
            throw new IllegalArgumentException(name + ": chapter " + chapter.number() + " cannot begin after step "
                    + chapter.step() + ": the ledger is in chapter " + chapter().number() + " at step " + lastStep());
        }
        lines.append(ChapterLine.write(chapter, lastStep()));
        sync();
    }

    /**
     * Begins the chapter of a fork after the newest step; durable once this returns.
     *
     * @param fingerprint of the workers that computed that step, or null if that is not known
     */
    public void fork(Fork fork, Fingerprint fingerprint) throws IOException {
        if (fork.step() != lastStep()) {
            throw new IllegalArgumentException(
                    name + ": a fork cannot begin after step " + fork.step() + ": the ledger is at step " + lastStep());
        }
        Chapter chapter = new Chapter(chapter().number() + 1, fork.step(), fingerprint, fork.sentence());
        lines.append(ChapterLine.write(chapter, fork));
        sync();
    }

    /** The newest chapter; the ledger does not know the fingerprint of the first. */
    public Chapter chapter() {
        return places.chapter();
    }

    /** The first chapter, those of which steps still count, and the newest, in order. */
    public List<Chapter> chapters() {
        return places.chapters();
    }

    /** The record of a step from 1 to {@link #lastStep}; reading steps in order is fast. */
    public StepRecord read(long step) throws IOException {
        return places.read(step);
    }

    /** Forces all recorded steps to the disk. */
    public void sync() throws IOException {
        long written = lastStep();
        lines.sync();
        durable = written;
    }

    /** Newest recorded step, 0 where there is none. */
    public long lastStep() {
        return places.lastStep();
    }

    /** Newest step that survives a power cut, 0 where there is none. */
    public long durableThrough() {
        return durable;
    }

    /** What was cut off when the file was opened, or null. */
    public String cut() {
        return lines.cut();
    }

    @Override
    public void close() throws IOException {
        try (lines) {
            places.close();
        }
    }
}
