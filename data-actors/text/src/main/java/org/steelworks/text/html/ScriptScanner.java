package org.steelworks.text.html;

/**
 * Finds the end tag of a script with HTML5's script data states. Inside a comment, a nested script's end tag does not
 * end the outer script. As in selectolax's Modest engine, a tag name other than {@code script} also consumes the
 * character after it.
 */
final class ScriptScanner {
    private static final String SCRIPT = "script";

    private final byte[] html;
    private int position;

    /** @param from the first byte of the script */
    ScriptScanner(byte[] html, int from) {
        this.html = html;
        position = from;
    }

    /** The offset after the end tag's name, or -1 if the script has no end tag. */
    int endOfName() {
        State state = State.PLAIN;
        while (position < html.length) {
            byte b = html[position];
            switch (state) {
                case PLAIN -> {
                    state = b == '<' ? State.PLAIN_LESS : State.PLAIN;
                    position++;
                }
                case PLAIN_LESS -> {
                    state = b == '/' ? State.PLAIN_END : b == '!' ? State.BANG : State.PLAIN;
                    position += state == State.PLAIN ? 0 : 1;
                }
                case BANG -> {
                    state = b == '-' ? State.BANG_DASH : State.PLAIN;
                    position += b == '-' ? 1 : 0;
                }
                case BANG_DASH -> {
                    state = b == '-' ? State.ESCAPED_DASHES : State.PLAIN;
                    position += b == '-' ? 1 : 0;
                }
                case PLAIN_END, ESCAPED_END -> {
                    if (readScriptName()) {
                        return position;
                    }
                    state = state == State.PLAIN_END ? State.PLAIN : State.ESCAPED;
                }
                case ESCAPED -> {
                    state = b == '-' ? State.ESCAPED_DASH : b == '<' ? State.ESCAPED_LESS : State.ESCAPED;
                    position++;
                }
                case ESCAPED_DASH -> {
                    state = b == '-' ? State.ESCAPED_DASHES : State.ESCAPED;
                    position += b == '<' || b == 0 ? 0 : 1;
                }
                case ESCAPED_DASHES -> {
                    state = afterDashes(b, State.ESCAPED_DASHES, State.ESCAPED_LESS, State.ESCAPED);
                    position++;
                }
                case ESCAPED_LESS -> {
                    if (b == '/') {
                        state = State.ESCAPED_END;
                        position++;
                    } else if (AsciiBytes.isLetter(b)) {
                        state = readScriptName() ? State.DOUBLE : State.ESCAPED;
                        skipEndOfName(state == State.DOUBLE);
                    } else {
                        state = State.ESCAPED;
                    }
                }
                case DOUBLE -> {
                    state = b == '-' ? State.DOUBLE_DASH : b == '<' ? State.DOUBLE_LESS : State.DOUBLE;
                    position++;
                }
                case DOUBLE_DASH -> {
                    state = b == '-' ? State.DOUBLE_DASHES : b == '<' ? State.DOUBLE_LESS : State.DOUBLE;
                    position++;
                }
                case DOUBLE_DASHES -> {
                    state = afterDashes(b, State.DOUBLE_DASHES, State.DOUBLE_LESS, State.DOUBLE);
                    position++;
                }
                case DOUBLE_LESS -> {
                    state = State.DOUBLE;
                    if (b == '/') {
                        position++;
                        state = readScriptName() ? State.ESCAPED : State.DOUBLE;
                        skipEndOfName(state == State.ESCAPED);
                    }
                }
            }
        }
        return -1;
    }

    private static State afterDashes(byte b, State dashes, State less, State other) {
        return switch (b) {
            case '-' -> dashes;
            case '<' -> less;
            case '>' -> State.PLAIN;
            default -> other;
        };
    }

    /**
     * Reads a tag name, and returns whether it is {@code script} followed by whitespace, a slash or {@code >}. On a
     * match it stops after the name. For another name it also consumes that delimiter.
     */
    private boolean readScriptName() {
        int from = position;
        while (position < html.length && AsciiBytes.isLetter(html[position])) {
            position++;
        }
        if (position == html.length
                || (!AsciiBytes.isSpace(html[position]) && html[position] != '/' && html[position] != '>')) {
            return false;
        }
        if (position - from == SCRIPT.length() && AsciiBytes.matchesIgnoringCase(html, from, position, SCRIPT)) {
            return true;
        }
        position += position > from ? 1 : 0;
        return false;
    }

    private void skipEndOfName(boolean matched) {
        position += matched ? 1 : 0;
    }

    private enum State {
        PLAIN,
        PLAIN_LESS,
        PLAIN_END,
        BANG,
        BANG_DASH,
        ESCAPED,
        ESCAPED_DASH,
        ESCAPED_DASHES,
        ESCAPED_LESS,
        ESCAPED_END,
        DOUBLE,
        DOUBLE_DASH,
        DOUBLE_DASHES,
        DOUBLE_LESS
    }
}
