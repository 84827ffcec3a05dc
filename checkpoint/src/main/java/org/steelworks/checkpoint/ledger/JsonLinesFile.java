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
 * An append-only JSON Lines file, used for metrics and events. Opening it truncates a torn last line (unterminated or
 * invalid JSON) and fails on any earlier damaged line. Only one thread may use it, but any thread may read
 * {@link #durableLines}.
 *
 * <p>Lines after a run's first chapter carry the key {@code chapter}. Such a line supersedes the lines of earlier
 * chapters for the same and later steps.
 */
public final class JsonLinesFile implements Closeable {
    public static final int MAX_LINE_BYTES = 1 << 22;

    /** The key of the chapter number. Lines of the first chapter omit it. */
    public static final String CHAPTER = "chapter";

    private static final String STEP = "step";

    private final Store store;
    private final String path;
    private final String name;
    private final LineScan scan;
    private final Runnable onSync;
    private Store.Output out;
    private long lastStep;
    private long chapter;
    private boolean syncFailed;
    private volatile long durableLines;

    private JsonLinesFile(Store store, String path, Store.Output out, LineScan scan, Runnable onSync) {
        this.store = store;
        this.path = path;
        this.name = store.describe(path);
        this.out = out;
        this.scan = scan;
        this.onSync = onSync;
        this.lastStep = scan.lastStep();
        this.chapter = scan.chapter();
    }

    /** Receives each complete line that is read or appended. */
    interface LineVisitor {
        void line(long number, long offset, ObjectNode line);
    }

    /**
     * Opens or creates a file, and fsyncs its existing content.
     *
     * @param folder the folder in the store, created if missing
     */
    public static JsonLinesFile open(Store store, String folder, String file) throws IOException {
        return open(store, folder, file, plainScan(store, folder, file), () -> {});
    }

    /** Opens or creates a file that may grow large. Maintains a {@link Bookmark} and checks only the lines after it. */
    public static JsonLinesFile openAtBookmark(Store store, String folder, String file) throws IOException {
        LineScan scan = plainScan(store, folder, file);
        Bookmark bookmark = new Bookmark(store, folder, file, file);
        bookmark.read(LineScan.State.class).ifPresent(scan::skipTo);
        return open(store, folder, file, scan, () -> bookmark.saveIfDue(scan.validBytes(), scan::state));
    }

    private static LineScan plainScan(Store store, String folder, String file) {
        return new LineScan(store.describe(AtomicPublish.join(folder, file)), (number, offset, line) -> {});
    }

    /**
     * Opens or creates a file, continuing the given scan.
     *
     * @param onSync called after each successful fsync
     */
    static JsonLinesFile open(Store store, String folder, String file, LineScan scan, Runnable onSync)
            throws IOException {
        String path = AtomicPublish.join(folder, file);
        store.makeFolder(folder);
        if (store.exists(path)) {
            try (Store.Input in = store.open(path)) {
                scan.read(in);
            }
        }
        Store.Output out = store.append(path, scan.validBytes());
        try {
            JsonLinesFile lines = new JsonLinesFile(store, path, out, scan, onSync);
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
     * Appends a line, which is durable after the next {@link #sync}.
     *
     * @throws IOException if the write fails, for example on a full disk; complete lines are kept and the call may be
     *     retried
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
        if (out.size() != scan.validBytes()) {
            truncatePartialLine();
        }
        out.write(ByteBuffer.wrap(text));
        scan.add(line, scan.validBytes() + text.length);
        if (line.path(STEP).isIntegralNumber()) {
            lastStep = Math.max(lastStep, line.path(STEP).longValue());
        }
    }

    /** Truncates the partial line that a failed write left. */
    private void truncatePartialLine() throws IOException {
        out.close();
        out = store.append(path, scan.validBytes());
    }

    /**
     * Appends a line with a {@code step} key, unless that step or a later one is already present. Returns whether it
     * was appended.
     *
     * @param padding the number of spaces after the object
     */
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

    /** Starts chapter {@code nextChapter}, whose first step follows {@code step}. */
    public void beginChapter(long nextChapter, long step) {
        chapter = nextChapter;
        lastStep = Math.min(lastStep, step);
    }

    /** Returns the number of the newest chapter, starting at 1. */
    public long chapter() {
        return chapter;
    }

    /**
     * Fsyncs all lines.
     *
     * @throws IOException if the sync fails; lines since the last successful sync may then be lost silently, so the
     *     file must be reopened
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
        onSync.run();
    }

    /** Lines in the file. */
    public long lines() {
        return scan.lines();
    }

    /** Returns the number of lines that have been fsynced. */
    public long durableLines() {
        return durableLines;
    }

    /**
     * Returns the highest step of the newest chapter, or the step after which it began if it is empty. Returns 0 if
     * there are no steps.
     */
    public long lastStep() {
        return lastStep;
    }

    /** Describes the torn line that was truncated on opening, or returns null. */
    public String truncationNote() {
        return scan.truncationNote();
    }

    @Override
    public void close() throws IOException {
        out.close();
    }

    /** Parses a line as a JSON object. Error messages include the file name and line number. */
    static ObjectNode parse(String line, String name, long number) {
        if (CanonicalJson.read(line, name + ", line " + number) instanceof ObjectNode object) {
            return object;
        }
        throw new IllegalArgumentException(name + ", line " + number + ": a JSON object was expected");
    }
}
