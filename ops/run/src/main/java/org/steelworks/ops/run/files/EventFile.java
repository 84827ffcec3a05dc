package org.steelworks.ops.run.files;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.checkpoint.ledger.JsonLinesFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.reason.Reason;

/**
 * A job's {@code events.jsonl}, with one event per line. Lines stay in a bounded queue while writes fail. Not
 * thread-safe.
 */
public final class EventFile implements Closeable {
    public static final String FILE = "events.jsonl";
    /** The queue's capacity. When it is full, the oldest event is dropped. */
    static final int MAX_QUEUED = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(EventFile.class);

    private final JsonLinesFile file;
    private final Deque<ObjectNode> queued = new ArrayDeque<>();

    private EventFile(JsonLinesFile file) {
        this.file = file;
    }

    /** Opens or creates the file. See {@link JsonLinesFile#open}. */
    static EventFile open(Path dir) throws IOException {
        return new EventFile(JsonLinesFile.open(new DirectoryStore(dir), "", FILE));
    }

    /** As {@link JsonLinesFile#openAtBookmark}. */
    static EventFile openAtBookmark(Path dir) throws IOException {
        return new EventFile(JsonLinesFile.openAtBookmark(new DirectoryStore(dir), "", FILE));
    }

    /**
     * Builds a line with the keys that every event has.
     *
     * @param generation the affected generation, or null
     * @param worker the affected worker or data node, or empty
     * @param step the affected step, or -1
     */
    static ObjectNode line(Instant time, String type, Long generation, String worker, long step, Reason reason) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("time", time.toString());
        line.put("type", type);
        line.put("generation", generation);
        line.put("worker", worker.isEmpty() ? null : worker);
        line.put("step", step < 0 ? null : (Long) step);
        return ReasonJson.put(line, reason);
    }

    void add(ObjectNode line) {
        if (queued.size() >= MAX_QUEUED) {
            queued.removeFirst();
            LOG.warn("more than {} events are waiting for the disk; the oldest is dropped", MAX_QUEUED);
        }
        queued.add(line);
    }

    /** The number of queued lines. */
    int queued() {
        return queued.size();
    }

    /** Writes the oldest queued line. It stays queued if the write fails. */
    void writeNext() throws IOException {
        file.append(queued.element());
        queued.remove();
    }

    /** Forces the written lines to disk. See {@link JsonLinesFile#sync}. */
    void sync() throws IOException {
        file.sync();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
