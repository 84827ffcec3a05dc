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
 * The append-only {@code ledger.jsonl}, with one line per stable step, numbered from 1 without gaps. A step that is
 * already recorded is compared with its line and never rewritten.
 *
 * <p>Each chapter after the first starts with a chapter line and continues after its starting step. Earlier lines of
 * later steps remain in the file but are superseded.
 *
 * <p>Only one thread may use it, but any thread may read {@link #durableThrough}.
 */
public final class StepLedgerFile implements Closeable {
    /** Name of the file in a run's folder. */
    public static final String FILE = "ledger.jsonl";

    /** The result of recording a step. */
    public sealed interface RecordResult {}

    /** The step was appended. It is durable after the next {@link #sync}. */
    public record Appended(long step) implements RecordResult {}

    /** The step was already recorded with the same content. */
    public record Repeated(String reason) implements RecordResult {}

    /** The step was already recorded with different content. The file is unchanged. */
    public record Differs(String reason) implements RecordResult {}

    private final String name;
    private final LedgerIndex index;
    private final JsonLinesFile lines;
    private volatile long lastDurableStep;

    private StepLedgerFile(String name, LedgerIndex index, JsonLinesFile lines) {
        this.name = name;
        this.index = index;
        this.lines = lines;
        this.lastDurableStep = index.lastStep();
    }

    /**
     * Opens or creates a run's ledger and truncates a torn last line. Reads only the lines after its {@link Bookmark}.
     *
     * @param folder the run's folder in the store
     * @throws org.steelworks.checkpoint.format.FormatException if a line before the last is damaged or a step is
     *     missing
     */
    public static StepLedgerFile open(Store store, String folder) throws IOException {
        String path = AtomicPublish.join(folder, FILE);
        LedgerIndex index = new LedgerIndex(store, path);
        LineScan scan = new LineScan(store.describe(path), index::addLine);
        Bookmark bookmark = bookmark(store, folder);
        bookmark.read(LedgerIndex.State.class).ifPresent(state -> {
            index.restore(state);
            scan.skipTo(state.scan());
        });
        JsonLinesFile lines = JsonLinesFile.open(
                store, folder, FILE, scan, () -> bookmark.saveIfDue(scan.validBytes(), () -> index.state(scan)));
        return new StepLedgerFile(store.describe(path), index, lines);
    }

    static Bookmark bookmark(Store store, String folder) {
        return new Bookmark(store, folder, FILE, FILE);
    }

    /**
     * Appends a stable step, or compares it with the existing record.
     *
     * @throws IllegalArgumentException if earlier steps are missing
     */
    public RecordResult record(StepRecord record) throws IOException {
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
     * Durably starts the next chapter, which supersedes the steps recorded after its starting step.
     *
     * @throws IOException if the write fails; the chapter may or may not have begun, so the file must be reopened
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
     * Durably starts a fork's chapter after the newest step.
     *
     * @param fingerprint the fingerprint of the workers that computed that step, or null if unknown
     */
    public void fork(Fork fork, Fingerprint fingerprint) throws IOException {
        if (fork.step() != lastStep()) {
            throw new IllegalArgumentException(
                    name + ": a fork cannot begin after step " + fork.step() + ": the ledger is at step " + lastStep());
        }
        Chapter chapter = new Chapter(chapter().number() + 1, fork.step(), fingerprint, fork.describe());
        lines.append(ChapterLine.write(chapter, fork));
        sync();
    }

    /** Returns the newest chapter. The ledger stores no fingerprint for the first chapter. */
    public Chapter chapter() {
        return index.chapter();
    }

    /** Returns the first chapter, all that still have valid steps, and the newest, in order. */
    public List<Chapter> chapters() {
        return index.chapters();
    }

    /** The record of a step from 1 to {@link #lastStep}; reading steps in order is fast. */
    public StepRecord read(long step) throws IOException {
        return index.read(step);
    }

    /** Forces all recorded steps to the disk. */
    public void sync() throws IOException {
        long written = lastStep();
        lines.sync();
        lastDurableStep = written;
    }

    /** Returns the newest recorded step, or 0 if there is none. */
    public long lastStep() {
        return index.lastStep();
    }

    /** Returns the newest durable step, or 0 if there is none. */
    public long durableThrough() {
        return lastDurableStep;
    }

    /** Describes the torn line that was truncated on opening, or returns null. */
    public String truncationNote() {
        return lines.truncationNote();
    }

    @Override
    public void close() throws IOException {
        try (lines) {
            index.close();
        }
    }
}
