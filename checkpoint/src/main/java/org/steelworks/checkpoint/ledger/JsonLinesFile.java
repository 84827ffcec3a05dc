package org.steelworks.checkpoint.ledger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.digest.CanonicalJson;

/**
 * A file of one JSON object per line that only grows: metrics and events. Opening cuts a torn last line (no line end, or
 * not JSON); a damaged line before it is refused. Owned by one thread; {@link #durableLines} may be read by any.
 *
 * <p>Lines of a run's later chapters say so under the key {@code chapter}; a step of theirs supersedes what earlier
 * chapters say of it and of later steps.
 */
public final class JsonLinesFile implements Closeable {
    /** Longest line, bytes. */
    public static final int MAX_LINE_BYTES = 1 << 22;

    /** Key of the chapter in lines of any but the first. */
    public static final String CHAPTER = "chapter";

    private static final String STEP = "step";

    private final Store store;
    private final String path;
    private final String name;
    private final LineScan scan;
    private final Runnable synced;
    private Store.Output out;
    private long lastStep;
    private long chapter;
    private boolean syncFailed;
    private volatile long durableLines;

    private JsonLinesFile(Store store, String path, Store.Output out, LineScan scan, Runnable synced) {
        this.store = store;
        this.path = path;
        this.name = store.describe(path);
        this.out = out;
        this.scan = scan;
        this.synced = synced;
        this.lastStep = scan.lastStep();
        this.chapter = scan.chapter();
    }

    /** What is told of each whole line that is read or appended. */
    interface LineVisitor {
        void line(long number, long offset, ObjectNode line);
    }

    /**
     * Opens or creates a file. What is left of it is forced to the disk first.
     *
     * @param folder folder in the store, created where missing
     */
    public static JsonLinesFile open(Store store, String folder, String file) throws IOException {
        return open(store, folder, file, plainScan(store, folder, file), () -> {});
    }

    /** The same for a file that gets long. It keeps a {@link Bookmark}, and checks only the lines after it. */
    public static JsonLinesFile openAtBookmark(Store store, String folder, String file) throws IOException {
        LineScan scan = plainScan(store, folder, file);
        Bookmark mark = new Bookmark(store, folder, file, file);
        mark.read(LineScan.State.class).ifPresent(scan::skipTo);
        return open(store, folder, file, scan, () -> mark.moveTo(scan.wholeBytes(), scan::state));
    }

    private static LineScan plainScan(Store store, String folder, String file) {
        return new LineScan(store.describe(AtomicPublish.join(folder, file)), (number, offset, line) -> {});
    }

    /** @param synced called whenever all lines of the scan are on the disk */
    static JsonLinesFile open(Store store, String folder, String file, LineScan scan, Runnable synced)
            throws IOException {
        String path = AtomicPublish.join(folder, file);
        store.makeFolder(folder);
        if (store.exists(path)) {
            try (Store.Input in = store.open(path)) {
                scan.read(in);
            }
        }
        Store.Output out = store.append(path, scan.wholeBytes());
        try {
            JsonLinesFile lines = new JsonLinesFile(store, path, out, scan, synced);
            lines.sync();
            store.syncFolder(folder);
            return lines;
        } catch (IOException e) {
            try (out) {
                throw e;
            }
        }
    }

    /**
     * Adds a line; it survives a power cut after the next {@link #sync}.
     *
     * @throws IOException where the disk refused, such as a full one: the file keeps its whole lines, and the same line
     *     may be given again later
     */
    public void append(ObjectNode line) throws IOException {
        append(line, 0);
    }

    private void append(ObjectNode line, int padding) throws IOException {
        byte[] text = (line.toString() + " ".repeat(padding) + "\n").getBytes(StandardCharsets.UTF_8);
        if (text.length > MAX_LINE_BYTES) {
            throw new FormatException(
                    name + ": a line of " + text.length + " bytes exceeds the limit of " + MAX_LINE_BYTES);
        }
        if (out.size() != scan.wholeBytes()) {
            cutBrokenLine();
        }
        out.write(ByteBuffer.wrap(text));
        scan.add(line, scan.wholeBytes() + text.length);
        if (line.path(STEP).isIntegralNumber()) {
            lastStep = Math.max(lastStep, line.path(STEP).longValue());
        }
    }

    /** A write that failed half-way left the start of a line. */
    private void cutBrokenLine() throws IOException {
        out.close();
        out = store.append(path, scan.wholeBytes());
    }

    /** Adds a line with a key {@code step} unless that step, or a later one, is there already; says whether it did. */
    public boolean appendStep(ObjectNode line) throws IOException {
        return appendStep(line, 0);
    }

    /** The same, with {@code padding} spaces after the object. */
    public boolean appendStep(ObjectNode line, int padding) throws IOException {
        if (!line.path(STEP).isIntegralNumber()) {
            throw new IllegalArgumentException(name + ": the line has no whole number under key step: " + line);
        }
        if (line.path(STEP).longValue() <= lastStep) {
            return false;
        }
        append(line, padding);
        return true;
    }

    /** The next lines are of another chapter, whose first step comes behind {@code step}. */
    public void begin(long next, long step) {
        chapter = next;
        lastStep = Math.min(lastStep, step);
    }

    /** The newest chapter, from 1. */
    public long chapter() {
        return chapter;
    }

    /**
     * Forces all lines to the disk.
     *
     * @throws IOException where that failed; what was written since the last success may be lost without a further
     *     error, so the file must be opened again
     */
    public void sync() throws IOException {
        if (syncFailed) {
            throw new IOException(name + ": an earlier sync to disk failed: open the file again");
        }
        long written = scan.lines();
        syncFailed = true;
        out.sync();
        syncFailed = false;
        durableLines = written;
        synced.run();
    }

    /** Lines in the file. */
    public long lines() {
        return scan.lines();
    }

    /** Lines that survive a power cut. */
    public long durableLines() {
        return durableLines;
    }

    /** Largest {@code step} of any line of the newest chapter, or what it began behind; 0 where there is none. */
    public long lastStep() {
        return lastStep;
    }

    /** What was cut off when the file was opened, or null. */
    public String cut() {
        return scan.cut();
    }

    @Override
    public void close() throws IOException {
        out.close();
    }

    /** Reads one line's object, or fails with the line's number. */
    static ObjectNode parse(String line, String name, long number) {
        if (CanonicalJson.read(line, name + ", line " + number) instanceof ObjectNode object) {
            return object;
        }
        throw new IllegalArgumentException(name + ", line " + number + ": a JSON object was expected");
    }
}
