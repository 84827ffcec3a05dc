package org.steelworks.text.chat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Set;

/**
 * Separates the tool calls of an answer from its text while it is generated. The result does not depend on how the answer is cut
 * into pieces. A call that is malformed, incomplete or names an unknown function is text. White space next to a call is dropped.
 */
public final class CallScanner {
    /** Receives the parts of an answer in order. */
    public interface Listener {
        void text(String text);

        /** @param arguments a JSON object, as the model wrote it */
        void call(String name, String arguments);
    }

    private static final JsonFactory JSON = new JsonFactory();

    private final String opening;
    private final String closing;
    private final Set<String> names;
    private final int mostCalls;
    private final Listener listener;
    /** Text that is certain, and not yet passed on. */
    private final StringBuilder ready = new StringBuilder();
    /** White space that a call may follow. */
    private final StringBuilder blanks = new StringBuilder();
    /** What may become a call, from its opening tag on. */
    private final StringBuilder held = new StringBuilder();

    private boolean hasText;
    private boolean afterCall;
    private boolean inString;
    private boolean escaped;
    private int depth;
    private int calls;

    /**
     * @param names of the functions that may be called
     * @param mostCalls whatever follows that many calls is dropped
     */
    public CallScanner(CallFormat format, Set<String> names, int mostCalls, Listener listener) {
        this.opening = format.opening();
        this.closing = format.closing();
        this.names = names;
        this.mostCalls = mostCalls;
        this.listener = listener;
    }

    public int calls() {
        return calls;
    }

    /** Whether the answer has all the calls that it may have. */
    public boolean isFull() {
        return calls >= mostCalls;
    }

    /** Reads the next piece of the answer. */
    public void accept(String piece) {
        for (int i = 0; i < piece.length() && !isFull(); i++) {
            accept(piece.charAt(i));
        }
        flush();
    }

    /** Passes on what was held back. */
    public void end() {
        if (!held.isEmpty() || !afterCall) {
            release();
        }
        flush();
    }

    private void accept(char next) {
        if (!held.isEmpty() && held.length() >= opening.length()) {
            inside(next);
        } else if (opening.isEmpty() ? next == '{' && !hasText : next == opening.charAt(held.length())) {
            held.append(next);
            depth = opening.isEmpty() ? 1 : 0;
            inString = false;
            escaped = false;
        } else if (!held.isEmpty()) {
            release();
            accept(next);
        } else if (Character.isWhitespace(next)) {
            blanks.append(next);
        } else {
            held.append(next);
            release();
        }
    }

    private void inside(char next) {
        held.append(next);
        if (inString) {
            inString = escaped || next != '"';
            escaped = !escaped && next == '\\';
            return;
        }
        inString = next == '"';
        depth += next == '{' ? 1 : next == '}' ? -1 : 0;
        int end = held.length() - closing.length();
        boolean closed = closing.isEmpty() ? next == '}' : end >= opening.length() && held.indexOf(closing, end) == end;
        if (closed && depth <= 0 && !parse(held.substring(opening.length(), end))) {
            release();
        }
    }

    /** Passes on a call if the text is one. */
    private boolean parse(String text) {
        String name = "";
        String arguments = null;
        try (JsonParser parser = JSON.createParser(text.toCharArray())) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                return false;
            }
            for (String key = parser.nextFieldName(); key != null; key = parser.nextFieldName()) {
                JsonToken value = parser.nextToken();
                int from = (int) parser.currentTokenLocation().getCharOffset();
                parser.skipChildren();
                if (key.equals("name") && value == JsonToken.VALUE_STRING) {
                    name = parser.getText();
                } else if ((key.equals("arguments") || key.equals("parameters")) && value == JsonToken.START_OBJECT) {
                    arguments =
                            text.substring(from, (int) parser.currentLocation().getCharOffset());
                }
            }
            if (parser.nextToken() != null || arguments == null || !names.contains(name)) {
                return false;
            }
        } catch (IOException e) {
            return false;
        }
        flush();
        blanks.setLength(0);
        held.setLength(0);
        afterCall = true;
        calls++;
        listener.call(name, arguments);
        return true;
    }

    private void release() {
        ready.append(afterCall && !hasText ? "" : blanks).append(held);
        blanks.setLength(0);
        held.setLength(0);
        hasText = true;
        afterCall = false;
    }

    private void flush() {
        if (!ready.isEmpty()) {
            listener.text(ready.toString());
            ready.setLength(0);
        }
    }
}
