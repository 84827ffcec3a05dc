package org.steelworks.text.chat;

/**
 * Separates the leading reasoning block from the rest of a streamed answer. The result does not depend on chunk
 * boundaries. An unclosed block extends to the end, except that the tool calls at the end of a complete answer are not
 * part of it. A possible call is therefore held back until text or the closing tag shows that it is a draft.
 */
public final class ReasoningScanner {
    /**
     * The output that is ready to emit. {@code block}, {@code gap} and {@code answer} concatenate to the generated
     * text.
     *
     * @param block the reasoning as written, with its tags
     * @param reasoning the block without its tags and the whitespace next to them
     * @param gap the whitespace between the block and the answer
     */
    public record Parts(String block, String reasoning, String gap, String answer) {}

    private enum State {
        START,
        INSIDE,
        GAP,
        ANSWER
    }

    private final ReasoningTags tags;
    private final boolean startsInReasoning;
    private final CallScanner calls;
    private final StringBuilder buffer = new StringBuilder();
    private State state = State.START;
    /** The number of buffered characters in which the awaited tag cannot start. */
    private int scanned;
    /** The number of characters that {@link #calls} has read and that have left the buffer. */
    private int released;

    private boolean hasReasoning;

    /** @param startsInReasoning whether the prompt has opened the reasoning */
    public ReasoningScanner(ReasoningTags tags, boolean startsInReasoning, CallOptions options) {
        this.tags = tags;
        this.startsInReasoning = startsInReasoning;
        this.calls = CallScanner.inReasoning(options, tags);
    }

    /** Reads the next piece of the answer. */
    public Parts accept(String chunk) {
        buffer.append(chunk);
        return scan(false, false);
    }

    /**
     * Ends the answer and returns any buffered text.
     *
     * @param isComplete whether the model has ended its turn
     */
    public Parts end(boolean isComplete) {
        return scan(true, isComplete);
    }

    private Parts scan(boolean isLast, boolean isComplete) {
        String block = state == State.START ? readStart(isLast) : "";
        String reasoning = "";
        String gap = "";
        if (state == State.INSIDE) {
            int close = buffer.indexOf(tags.close(), scanned);
            String text = take(close >= 0 ? close : confirmedLength(isLast, isComplete));
            reasoning = hasReasoning ? text.stripTrailing() : text.strip();
            hasReasoning |= !reasoning.isEmpty();
            block += close >= 0 ? text + take(tags.close().length()) : text;
            state = close >= 0 || isLast ? State.GAP : State.INSIDE;
        }
        if (state == State.GAP) {
            gap = take(skipSpace(0));
            state = buffer.isEmpty() ? State.GAP : State.ANSWER;
        }
        return new Parts(block, reasoning, gap, state == State.ANSWER ? take(buffer.length()) : "");
    }

    /** Returns the opening tag with the white space before it, once it is complete. */
    private String readStart(boolean isLast) {
        scanned = skipSpace(scanned);
        int tagEnd = Math.min(buffer.length(), scanned + tags.open().length());
        String start = buffer.substring(scanned, tagEnd);
        boolean opens = start.equals(tags.open());
        if (opens || isLast || !tags.open().startsWith(start)) {
            state = opens || startsInReasoning ? State.INSIDE : State.ANSWER;
            scanned = 0;
        }
        return opens ? take(tagEnd) : "";
    }

    /** Reads on in a block that has not closed, and returns how many buffered characters are certainly reasoning. */
    private int confirmedLength(boolean isLast, boolean isComplete) {
        if (isLast && !isComplete) {
            return buffer.length();
        }
        int end = isLast ? buffer.length() : partialCloseTagStart();
        calls.accept(buffer.substring(scanned, end));
        if (isLast) {
            calls.end(true);
        }
        int length = calls.textEnd() - released;
        released += length;
        scanned = end - length;
        return length;
    }

    /** Returns the start of a partial closing tag at the end of the buffer, or the buffer's length if there is none. */
    private int partialCloseTagStart() {
        int at = Math.max(scanned, buffer.length() - tags.close().length());
        while (!tags.close().startsWith(buffer.substring(at))) {
            at++;
        }
        return at;
    }

    private int skipSpace(int from) {
        int at = from;
        while (at < buffer.length() && Character.isWhitespace(buffer.charAt(at))) {
            at++;
        }
        return at;
    }

    private String take(int length) {
        String taken = buffer.substring(0, length);
        buffer.delete(0, length);
        return taken;
    }
}
