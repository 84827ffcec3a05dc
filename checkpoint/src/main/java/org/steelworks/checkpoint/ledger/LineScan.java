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
    private static final int PIECE_BYTES = 1 << 16;

    private final String name;
    private final JsonLinesFile.LineVisitor visitor;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private long lines;
    private long lastStep;
    private long chapter = 1;
    private long wholeBytes;
    private String cut;

    LineScan(String name, JsonLinesFile.LineVisitor visitor) {
        this.name = name;
        this.visitor = visitor;
    }

    /** The scan state after the first {@code bytes} of a file. */
    record State(long bytes, long lines, long lastStep, long chapter) {}

    State state() {
        return new State(wholeBytes, lines, lastStep, chapter);
    }

    /** The visitor does not see the skipped lines. */
    void skipTo(State state) {
        wholeBytes = state.bytes();
        lines = state.lines();
        lastStep = state.lastStep();
        chapter = state.chapter();
    }

    void read(Store.Input in) throws IOException {
        ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
        for (long at = wholeBytes; at < in.size(); at += piece.limit()) {
            piece.clear().limit((int) Math.min(PIECE_BYTES, in.size() - at));
            in.read(at, piece);
            take(piece.array(), piece.limit(), at, in.size());
        }
        if (line.size() > 0) {
            cut = name + ": cut a torn last line of " + line.size() + " bytes after line " + lines;
        }
    }

    private void take(byte[] bytes, int length, long at, long fileBytes) {
        int start = 0;
        for (int i = 0; i < length; i++) {
            if (bytes[i] == '\n') {
                line.write(bytes, start, i - start);
                start = i + 1;
                end(at + start, fileBytes);
            }
        }
        line.write(bytes, start, length - start);
        if (line.size() > JsonLinesFile.MAX_LINE_BYTES) {
            throw new FormatException(name + ", line " + (lines + 1) + ": longer than " + JsonLinesFile.MAX_LINE_BYTES
                    + " bytes: damaged");
        }
    }

    private void end(long nextLine, long fileBytes) {
        String text = line.toString(StandardCharsets.UTF_8);
        ObjectNode object;
        try {
            object = JsonLinesFile.parse(text, name, lines + 1);
        } catch (IllegalArgumentException e) {
            if (nextLine != fileBytes) {
                throw new FormatException(e.getMessage() + "; only a last line may be torn: the file is damaged", e);
            }
            cut = name + ": cut a torn last line after line " + lines + ": " + e.getMessage();
            line.reset();
            return;
        }
        line.reset();
        add(object, nextLine);
    }

    /** Records the next complete line, which ends at byte {@code nextLine}. */
    void add(ObjectNode object, long nextLine) {
        lines++;
        long of = object.path(JsonLinesFile.CHAPTER).asLong(chapter);
        lastStep = Math.max(of > chapter ? 0 : lastStep, object.path("step").asLong(0));
        chapter = Math.max(chapter, of);
        visitor.line(lines, wholeBytes, object);
        wholeBytes = nextLine;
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

    long wholeBytes() {
        return wholeBytes;
    }

    String cut() {
        return cut;
    }
}
