package org.steelworks.text.chat;

/**
 * Separates the leading reasoning block from the rest of a streamed answer. The result does not depend on chunk
 * boundaries. An unclosed block extends to the end.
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
    private State state = State.START;
    private String buffer = "";
    private boolean hasReasoning;

    /** @param startsInReasoning whether the prompt has opened the reasoning */
    public ReasoningScanner(ReasoningTags tags, boolean startsInReasoning) {
        this.tags = tags;
        this.startsInReasoning = startsInReasoning;
    }

    /** Reads the next piece of the answer. */
    public Parts accept(String chunk) {
        buffer += chunk;
        return scan(false);
    }

    /** Ends the answer and returns any buffered text. */
    public Parts end() {
        return scan(true);
    }

    private Parts scan(boolean isLast) {
        String block = "";
        String reasoning = "";
        String gap = "";
        if (state == State.START) {
            String start = buffer.stripLeading();
            if (start.startsWith(tags.open())) {
                block = take(buffer.length() - start.length() + tags.open().length());
                state = State.INSIDE;
            } else if (isLast || !tags.open().startsWith(start)) {
                state = startsInReasoning ? State.INSIDE : State.ANSWER;
            }
        }
        if (state == State.INSIDE) {
            int close = buffer.indexOf(tags.close());
            int end = close >= 0 ? close : isLast ? buffer.length() : partialCloseTagStart();
            String confirmedText = buffer.substring(0, end).stripTrailing();
            reasoning = hasReasoning ? confirmedText : confirmedText.stripLeading();
            hasReasoning |= !confirmedText.isEmpty();
            block += take(close >= 0 ? close + tags.close().length() : isLast ? end : confirmedText.length());
            state = close >= 0 ? State.GAP : State.INSIDE;
        }
        if (state == State.GAP) {
            gap = take(buffer.length() - buffer.stripLeading().length());
            state = buffer.isEmpty() ? State.GAP : State.ANSWER;
        }
        return new Parts(block, reasoning, gap, state == State.ANSWER ? take(buffer.length()) : "");
    }

    /** Returns the start of a partial closing tag at the end of the buffer, or the buffer's length if there is none. */
    private int partialCloseTagStart() {
        int at = buffer.lastIndexOf(tags.close().charAt(0));
        return at >= 0 && tags.close().startsWith(buffer.substring(at)) ? at : buffer.length();
    }

    private String take(int length) {
        String taken = buffer.substring(0, length);
        buffer = buffer.substring(length);
        return taken;
    }
}
