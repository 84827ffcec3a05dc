package org.steelworks.data.read.sheet;

import java.io.IOException;
import java.io.Reader;
import java.nio.CharBuffer;
import org.steelworks.data.read.record.DamagedInput;

/** Hides the quotation marks that {@link QuoteRule} takes for text from the CSV parser. Not thread-safe. */
final class LiteralQuoteReader extends Reader {
    /** Replaces a hidden mark. The input has one character per byte, so it never contains this one. */
    static final char PLACEHOLDER = '\u0101';

    private static final int LOOKAHEAD = 32 << 10;

    private enum State {
        CELL_START,
        PLAIN,
        QUOTED,
        AFTER_MARK
    }

    private final Reader in;
    private final QuoteRule rule;
    private final char[] buffer = new char[LOOKAHEAD * 3 / 2];
    private int position;
    private int end;
    private boolean ended;

    /** An error during the lookahead. It is thrown after the rows before it have been read. */
    private DamagedInput damage;

    private State state = State.CELL_START;
    private int column;

    LiteralQuoteReader(Reader in, QuoteRule rule) {
        this.in = in;
        this.rule = rule;
    }

    @Override
    public int read(char[] into, int from, int length) throws IOException {
        if (end - position <= LOOKAHEAD && !ended) {
            fill();
        }
        if (position == end && damage != null) {
            throw damage;
        }
        int count = Math.min(length, end - position - (ended ? 0 : LOOKAHEAD));
        for (int i = 0; i < count; i++) {
            into[from + i] = next();
        }
        return count == 0 && length > 0 ? -1 : count;
    }

    private void fill() throws IOException {
        System.arraycopy(buffer, position, buffer, 0, end - position);
        end -= position;
        position = 0;
        try {
            while (end < buffer.length && !ended) {
                int count = in.read(buffer, end, buffer.length - end);
                ended = count < 0;
                end += Math.max(0, count);
            }
        } catch (DamagedInput e) {
            damage = e;
            ended = true;
        }
    }

    private char next() {
        char c = buffer[position++];
        if (state == State.QUOTED) {
            state = c == '"' ? State.AFTER_MARK : state;
        } else if (c == rule.separator() || QuoteRule.isLineBreak(c)) {
            column = c == rule.separator() ? column + 1 : 0;
            state = State.CELL_START;
        } else if (c == '"' && state != State.PLAIN) {
            if (state == State.CELL_START
                    && rule.isText(
                            CharBuffer.wrap(buffer, position, end - position), column, ended && damage == null)) {
                state = State.PLAIN;
                return PLACEHOLDER;
            }
            state = State.QUOTED;
        } else if (state != State.CELL_START || !Character.isWhitespace(c)) {
            state = State.PLAIN;
        }
        return c;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
