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

    private final boolean startsInside;
    private State state = State.START;
    private String held = "";
    private boolean hasReasoning;

    /** @param startsInside whether the prompt has opened the reasoning */
    public ReasoningScanner(boolean startsInside) {
        this.startsInside = startsInside;
    }

    /** Reads the next piece of the answer. */
    public Parts accept(String piece) {
        held += piece;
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
            String start = held.stripLeading();
            if (start.startsWith(Reasoning.OPEN)) {
                block = take(held.length() - start.length() + Reasoning.OPEN.length());
                state = State.INSIDE;
            } else if (isLast || !Reasoning.OPEN.startsWith(start)) {
                state = startsInside ? State.INSIDE : State.ANSWER;
            }
        }
        if (state == State.INSIDE) {
            int close = held.indexOf(Reasoning.CLOSE);
            int end = close >= 0 ? close : isLast ? held.length() : possibleClose();
            String certain = held.substring(0, end).stripTrailing();
            reasoning = hasReasoning ? certain : certain.stripLeading();
            hasReasoning |= !certain.isEmpty();
            block += take(close >= 0 ? close + Reasoning.CLOSE.length() : isLast ? end : certain.length());
            state = close >= 0 ? State.GAP : State.INSIDE;
        }
        if (state == State.GAP) {
            gap = take(held.length() - held.stripLeading().length());
            state = held.isEmpty() ? State.GAP : State.ANSWER;
        }
        return new Parts(block, reasoning, gap, state == State.ANSWER ? take(held.length()) : "");
    }

    /** Returns the start of a partial closing tag at the end of the buffer, or the buffer's length if there is none. */
    private int possibleClose() {
        int at = held.lastIndexOf(Reasoning.CLOSE.charAt(0));
        return at >= 0 && Reasoning.CLOSE.startsWith(held.substring(at)) ? at : held.length();
    }

    private String take(int length) {
        String taken = held.substring(0, length);
        held = held.substring(length);
        return taken;
    }
}
