package org.steelworks.checkpoint.ledger;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.ledger.Fork;

/**
 * Reads and writes the ledger line that starts a chapter:
 * {@code {"chapter":2,"after_step":20,"supersedes":{"from":21,"to":26}, "differs":"threads was 1, now
 * 2","fingerprint":{…}}}. Earlier lines for the superseded steps become invalid. {@code supersedes} is null if there
 * are none. Like a step line, it has no timestamp.
 *
 * <p>A fork's first chapter also has {@code "fork":{"parent":…,"step":20,"changes":{KEY:{"from":…,"to":…}}}}. Its
 * {@code fingerprint} is null if no file of the parent recorded one.
 */
final class ChapterLine {
    private static final String CHAPTER = "chapter";

    private static final String FORK = "fork";
    private static final int CHUNK_BYTES = 1 << 18;

    private ChapterLine() {}

    /** @param lastStep newest step before the chapter */
    static ObjectNode write(Chapter chapter, long lastStep) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put(CHAPTER, chapter.number()).put("after_step", chapter.step());
        if (lastStep > chapter.step()) {
            line.putObject("supersedes").put("from", chapter.step() + 1).put("to", lastStep);
        } else {
            line.putNull("supersedes");
        }
        line.put("differs", chapter.differs());
        if (chapter.fingerprint() == null) {
            line.putNull("fingerprint");
        } else {
            ObjectNode items = line.putObject("fingerprint");
            chapter.fingerprint().items().forEach(items::put);
        }
        return line;
    }

    /** The line of the chapter that begins a fork. */
    static ObjectNode write(Chapter chapter, Fork fork) {
        ObjectNode line = write(chapter, chapter.step());
        ObjectNode changes = line.putObject(FORK)
                .put("parent", fork.parent())
                .put("step", fork.step())
                .putObject("changes");
        for (Fork.Change change : fork.changes()) {
            changes.putObject(change.key()).put("from", change.from()).put("to", change.to());
        }
        return line;
    }

    /** Parses the fork recorded in a chapter line, if there is one. */
    static Optional<Fork> fork(ObjectNode line) {
        if (!line.has(FORK)) {
            return Optional.empty();
        }
        List<Fork.Change> changes = new ArrayList<>();
        line.path(FORK)
                .path("changes")
                .fields()
                .forEachRemaining(change -> changes.add(new Fork.Change(
                        change.getKey(),
                        change.getValue().path("from").asText(),
                        change.getValue().path("to").asText())));
        return Optional.of(new Fork(
                line.path(FORK).path("parent").asText(), line.path("after_step").asLong(), changes));
    }

    static boolean isChapterLine(ObjectNode line) {
        return line.has(CHAPTER);
    }

    /**
     * Returns the last chapter in a ledger, or null. For speed, only chapter lines are parsed.
     *
     * @param bookmarkState the bookmarked state to resume scanning from, or null
     */
    static Chapter last(Store.Input ledger, String name, LedgerIndex.State bookmarkState) throws IOException {
        byte[] prefix = ("{\"" + CHAPTER + "\":").getBytes(StandardCharsets.UTF_8);
        ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        Chapter last = bookmarkState == null
                ? null
                : bookmarkState.chapters().get(bookmarkState.chapters().size() - 1);
        long lineNumber = bookmarkState == null ? 1 : bookmarkState.scan().lines() + 1;
        int matched = 0;
        for (long offset = bookmarkState == null ? 0 : bookmarkState.scan().bytes();
                offset < ledger.size();
                offset += chunk.limit()) {
            chunk.clear().limit((int) Math.min(CHUNK_BYTES, ledger.size() - offset));
            ledger.read(offset, chunk);
            chunk.flip();
            while (chunk.hasRemaining()) {
                byte next = chunk.get();
                if (next == '\n') {
                    if (matched == prefix.length) {
                        last = read(
                                JsonLinesFile.parse(line.toString(StandardCharsets.UTF_8), name, lineNumber),
                                name,
                                lineNumber);
                    }
                    line.reset();
                    matched = 0;
                    lineNumber++;
                } else if (matched == prefix.length) {
                    line.write(next);
                } else if (matched >= 0) {
                    boolean same = next == prefix[matched];
                    matched = same ? matched + 1 : -1;
                    if (same) {
                        line.write(next);
                    }
                }
            }
        }
        return last;
    }

    /** Parses a chapter line. {@code name} and {@code lineNumber} locate it in error messages. */
    static Chapter read(ObjectNode line, String name, long lineNumber) {
        JsonNode chapter = line.path(CHAPTER);
        JsonNode afterStep = line.path("after_step");
        if (!chapter.isIntegralNumber() || !afterStep.isIntegralNumber()) {
            throw new FormatException(name + ", line " + lineNumber
                    + ": begins a chapter without a whole number under chapter and after_step: the ledger is damaged");
        }
        Map<String, String> items = new TreeMap<>();
        line.path("fingerprint")
                .fields()
                .forEachRemaining(
                        item -> items.put(item.getKey(), item.getValue().asText()));
        try {
            return new Chapter(
                    chapter.longValue(),
                    afterStep.longValue(),
                    line.path("fingerprint").isNull() ? null : new Fingerprint(items),
                    line.path("differs").asText());
        } catch (IllegalArgumentException e) {
            throw new FormatException(
                    name + ", line " + lineNumber + ": " + e.getMessage() + ": the ledger is damaged", e);
        }
    }
}
