package org.steelworks.checkpoint.ledger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.ledger.Fork;
import org.steelworks.core.ledger.StepRecord;

/**
 * A sparse index from steps to ledger offsets, used to read step records. Sequential reads are fast. Steps superseded
 * by a later chapter are excluded. Not thread-safe.
 */
final class LedgerIndex implements Closeable {
    /** The number of lines between index entries. */
    private static final int INDEX_INTERVAL = 1024;

    /**
     * A range of steps stored on consecutive lines. It ends at the next range or at the newest step.
     *
     * @param index the byte offset of every {@code INDEX_INTERVAL}-th line of the range
     */
    record Part(long firstStep, long firstLine, List<Long> index) {
        long line(long step) {
            return firstLine + step - firstStep;
        }
    }

    /** The state saved in the ledger's {@link Bookmark}. */
    record State(
            LineScan.State scan,
            List<Chapter> chapters,
            Map<Long, Fork> forks,
            List<Part> parts,
            long lastStep,
            boolean partEnded) {}

    private final Store store;
    private final String path;
    private final String name;
    private final List<Chapter> chapters = new ArrayList<>(List.of(Chapter.first(null)));
    /** Keyed by the number of the fork's first chapter. */
    private final Map<Long, Fork> forks = new TreeMap<>();
    /** Sorted by first step. */
    private final List<Part> parts = new ArrayList<>();

    private long lastStep;
    private boolean partEnded = true;
    private LineCursor cursor;
    private Part cursorPart;
    private long lastStepVisibleToCursor;

    LedgerIndex(Store store, String path) {
        this.store = store;
        this.path = path;
        this.name = store.describe(path);
    }

    State state(LineScan scan) {
        return new State(scan.state(), chapters, forks, parts, lastStep, partEnded);
    }

    /** Restores the index from a bookmark. Call before scanning any line. */
    void restore(State state) {
        chapters.clear();
        chapters.addAll(state.chapters());
        forks.putAll(state.forks());
        parts.addAll(state.parts());
        lastStep = state.lastStep();
        partEnded = state.partEnded();
    }

    /** Validates a ledger line and adds it to the index. */
    void addLine(long lineNumber, long offset, ObjectNode line) {
        if (ChapterLine.isChapterLine(line)) {
            addChapter(ChapterLine.read(line, name, lineNumber), lineNumber);
            ChapterLine.fork(line).ifPresent(fork -> forks.put(chapter().number(), fork));
            return;
        }
        StepRecord record = RecordLine.read(line, name, lineNumber);
        if (record.step() != lastStep + 1) {
            throw new FormatException(name + ", line " + lineNumber + ": holds step " + record.step()
                    + ", expected step " + (lastStep + 1) + ": the ledger is damaged");
        }
        addStep(record.step(), lineNumber, offset);
    }

    private void addChapter(Chapter chapter, long lineNumber) {
        if (chapter.number() != chapter().number() + 1 || chapter.step() > lastStep) {
            throw new FormatException(name + ", line " + lineNumber + ": begins chapter " + chapter.number()
                    + " after step " + chapter.step() + ", but chapter "
                    + chapter().number() + " is at step " + lastStep
                    + ": the ledger is damaged");
        }
        // The new chapter supersedes everything after its starting step.
        chapters.removeIf(older -> older.number() > 1 && older.step() >= chapter.step());
        chapters.add(chapter);
        forks.values().removeIf(fork -> fork.step() > chapter.step());
        lastStep = chapter.step();
        parts.removeIf(part -> part.firstStep() > lastStep);
        partEnded = true;
    }

    /** Indexes the newest step, whose line {@code lineNumber} starts at byte {@code offset}. */
    private void addStep(long step, long lineNumber, long offset) {
        if (partEnded) {
            parts.add(new Part(step, lineNumber, new ArrayList<>()));
            partEnded = false;
        }
        Part part = parts.get(parts.size() - 1);
        if ((step - part.firstStep()) % INDEX_INTERVAL == 0) {
            part.index().add(offset);
        }
        lastStep = step;
    }

    /** Returns the newest step, or 0 if there is none. */
    long lastStep() {
        return lastStep;
    }

    /** Returns the newest chapter. The ledger stores no fingerprint for the first chapter. */
    Chapter chapter() {
        return chapters.get(chapters.size() - 1);
    }

    /** Returns the first chapter, the newest one, and all others that still have valid steps. */
    List<Chapter> chapters() {
        return List.copyOf(chapters);
    }

    /** The forks in the run's valid history, oldest first. */
    List<Fork> forks() {
        return List.copyOf(forks.values());
    }

    /** Whether a chapter began with a fork. */
    boolean isFork(Chapter chapter) {
        return forks.containsKey(chapter.number());
    }

    /** The record of a step from 1 to {@link #lastStep}. */
    @SuppressWarnings("ReferenceEquality")
    StepRecord read(long step) throws IOException {
        if (step < 1 || step > lastStep) {
            throw new IllegalArgumentException(name + " holds the steps 1.." + lastStep + ", not step " + step);
        }
        Part part = partOf(step);
        long lineNumber = part.line(step);
        boolean mustSeek = cursor == null
                || cursorPart != part
                || cursor.nextLineNumber() > lineNumber
                || lastStepVisibleToCursor < step;
        if (mustSeek || lineNumber - cursor.nextLineNumber() > INDEX_INTERVAL) {
            moveCursor(part, step);
        }
        String line = cursor.next();
        while (cursor.nextLineNumber() <= lineNumber) {
            line = cursor.next();
        }
        return RecordLine.read(JsonLinesFile.parse(line, name, lineNumber), name, lineNumber);
    }

    private Part partOf(long step) {
        int last = parts.size() - 1;
        while (parts.get(last).firstStep() > step) {
            last--;
        }
        return parts.get(last);
    }

    private void moveCursor(Part part, long step) throws IOException {
        close();
        cursorPart = part;
        lastStepVisibleToCursor = lastStep;
        int slot = (int) ((step - part.firstStep()) / INDEX_INTERVAL);
        long firstLine = part.firstLine() + (long) slot * INDEX_INTERVAL;
        cursor = new LineCursor(store.open(path), name, part.index().get(slot), firstLine);
    }

    @Override
    public void close() throws IOException {
        if (cursor != null) {
            cursor.close();
            cursor = null;
        }
    }
}
