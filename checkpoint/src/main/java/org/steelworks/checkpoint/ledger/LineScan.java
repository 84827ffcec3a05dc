package org.steelworks.checkpoint.ledger;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.store.Store;

/** Scans a JSON Lines file and finds the end of its last complete line. */
final class LineScan {
    private static final int CHUNK_BYTES = 1 << 16;

    private final String name;
    private final JsonLinesFile.LineVisitor visitor;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private long lines;
    private long lastStep;
    private long chapter = 1;
    private long validBytes;
    private String truncationNote;

    LineScan(String name, JsonLinesFile.LineVisitor visitor) {
        this.name = name;
        this.visitor = visitor;
    }

    /** The scan state after the first {@code bytes} of a file. */
    record State(long bytes, long lines, long lastStep, long chapter) {}

    State state() {
        return new State(validBytes, lines, lastStep, chapter);
    }

    /** Resumes from a saved scan state. The visitor is not called for the skipped lines. */
    void skipTo(State state) {
        validBytes = state.bytes();
        lines = state.lines();
        lastStep = state.lastStep();
        chapter = state.chapter();
    }

    void read(Store.Input in) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
        for (long offset = validBytes; offset < in.size(); offset += chunk.limit()) {
            chunk.clear().limit((int) Math.min(CHUNK_BYTES, in.size() - offset));
            in.read(offset, chunk);
            scanChunk(chunk.array(), chunk.limit(), offset, in.size());
        }
        if (line.size() > 0) {
            truncationNote = name + ": cut a torn last line of " + line.size() + " bytes after line " + lines;
        }
    }

    private void scanChunk(byte[] bytes, int length, long offset, long fileBytes) {
        int start = 0;
        for (int i = 0; i < length; i++) {
            if (bytes[i] == '\n') {
                line.write(bytes, start, i - start);
                start = i + 1;
                finishLine(offset + start, fileBytes);
            }
        }
        line.write(bytes, start, length - start);
        if (line.size() > JsonLinesFile.MAX_LINE_BYTES) {
            throw new FormatException(name + ", line " + (lines + 1) + ": longer than " + JsonLinesFile.MAX_LINE_BYTES
                    + " bytes: damaged");
        }
    }

    private void finishLine(long endOffset, long fileBytes) {
        String text = line.toString(StandardCharsets.UTF_8);
        ObjectNode object;
        try {
            object = JsonLinesFile.parse(text, name, lines + 1);
        } catch (IllegalArgumentException e) {
            if (endOffset != fileBytes) {
                throw new FormatException(e.getMessage() + "; only a last line may be torn: the file is damaged", e);
            }
            truncationNote = name + ": cut a torn last line after line " + lines + ": " + e.getMessage();
            line.reset();
            return;
        }
        line.reset();
        add(object, endOffset);
    }

    /** Records the next complete line, which ends at byte {@code endOffset}. */
    void add(ObjectNode object, long endOffset) {
        lines++;
        long lineChapter = object.path(JsonLinesFile.CHAPTER).asLong(chapter);
        lastStep = Math.max(
                lineChapter > chapter ? 0 : lastStep, object.path("step").asLong(0));
        chapter = Math.max(chapter, lineChapter);
        visitor.line(lines, validBytes, object);
        validBytes = endOffset;
    }

    long lines() {
        return lines;
    }

    long lastStep() {
        return lastStep;
    }

    long chapter() {
        return chapter;
    }

    long validBytes() {
        return validBytes;
    }

    String truncationNote() {
        return truncationNote;
    }
}
