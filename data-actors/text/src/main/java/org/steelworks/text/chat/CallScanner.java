package org.steelworks.text.chat;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;

/**
 * Separates tool calls from text in a streamed answer. The result does not depend on chunk boundaries. A call is
 * treated as text if it is malformed, incomplete, inside reasoning tags or names an unknown function. Whitespace next
 * to a call is dropped.
 */
public final class CallScanner {
    /** Receives the parts of an answer in order. */
    public interface Listener {
        void text(String text);

        /** @param arguments a JSON object, as the model wrote it */
        void call(String name, String arguments);
    }

    private enum State {
        TEXT,
        OBJECT,
        TERMINATOR,
        REASONING
    }

    private final List<CallSyntax> syntaxes;
    private final int maxCalls;
    private final Listener listener;
    /** Confirmed text that has not been emitted yet. */
    private final StringBuilder ready = new StringBuilder();
    /** Buffered whitespace, which is dropped if a call follows. */
    private final StringBuilder pendingWhitespace = new StringBuilder();
    /** A possible call, buffered from its opening tag. */
    private final StringBuilder held = new StringBuilder();

    private State state = State.TEXT;
    // The current or latest call: its syntax, its function name if that precedes the JSON, and the range of its JSON
    // object in the buffer.
    private CallSyntax syntax;
    private String name;
    private int objectStart;
    private int objectEnd;

    private boolean hasText;
    private boolean afterCall;
    private boolean inString;
    private boolean escaped;
    private boolean ended;
    private int depth;
    private int calls;

    /**
     * @param formats the call formats that the model may use
     * @param names the names of the callable functions
     * @param maxCalls the maximum number of calls. All later output is dropped
     */
    public CallScanner(List<CallFormat> formats, Set<String> names, int maxCalls, Listener listener) {
        this.syntaxes =
                formats.stream().map(format -> new CallSyntax(format, names)).toList();
        this.maxCalls = maxCalls;
        this.listener = listener;
    }

    public int calls() {
        return calls;
    }

    /** Whether the maximum number of calls has been reached. */
    public boolean isFull() {
        return calls >= maxCalls;
    }

    /** Reads the next piece of the answer. */
    public void accept(String piece) {
        for (int i = 0; i < piece.length() && !isFull(); i++) {
            accept(piece.charAt(i));
        }
        flush();
    }

    /**
     * Ends the answer and emits any buffered text.
     *
     * @param isComplete whether the answer was not truncated, in which case an unclosed reasoning tag is ordinary text
     */
    public void end(boolean isComplete) {
        ended = true;
        if (state == State.REASONING && isComplete) {
            releaseUntil(Reasoning.OPEN.length());
        }
        if (!held.isEmpty() || !afterCall) {
            release();
        }
        flush();
    }

    private void accept(char next) {
        if (held.isEmpty() && Character.isWhitespace(next)) {
            pendingWhitespace.append(next);
            return;
        }
        held.append(next);
        switch (state) {
            case TEXT -> findStart();
            case OBJECT -> followObject(next);
            case TERMINATOR -> findEnd();
            case REASONING -> {
                if (held.indexOf(Reasoning.CLOSE, held.length() - Reasoning.CLOSE.length()) >= 0) {
                    release();
                }
            }
        }
    }

    private void findStart() {
        boolean isPossible = !ended && Reasoning.OPEN.startsWith(held.toString());
        if (isPossible && held.length() == Reasoning.OPEN.length()) {
            state = State.REASONING;
            return;
        }
        for (CallSyntax candidate : syntaxes) {
            boolean follows = afterCall && candidate.equals(syntax);
            if (candidate.isBare && hasText) {
                continue;
            }
            Matcher head = (follows ? candidate.next : candidate.first).matcher(held);
            if (head.matches()) {
                syntax = candidate;
                name = head.group(1);
                objectStart = held.length() - 1;
                depth = 1;
                state = State.OBJECT;
                return;
            }
            isPossible |= head.hitEnd();
        }
        if (afterCall) {
            Matcher last = syntax.last.matcher(held);
            if (last.matches()) {
                held.setLength(0);
                return;
            }
            isPossible |= last.hitEnd();
        }
        if (!isPossible) {
            releaseUntil(Math.max(1, hiddenLength()));
        }
    }

    private void followObject(char next) {
        if (inString) {
            inString = escaped || next != '"';
            escaped = !escaped && next == '\\';
            return;
        }
        inString = next == '"';
        depth += next == '{' ? 1 : next == '}' ? -1 : 0;
        if (depth == 0) {
            objectEnd = held.length();
            state = State.TERMINATOR;
            findEnd();
        }
    }

    private void findEnd() {
        Matcher terminator = syntax.terminator.matcher(held).region(objectEnd, held.length());
        if (!terminator.matches()) {
            if (!terminator.hitEnd()) {
                releaseUntil(objectEnd);
            }
            return;
        }
        Optional<CallSyntax.Call> call = syntax.parse(name, held.substring(objectStart, objectEnd));
        if (call.isEmpty()) {
            release();
            return;
        }
        flush();
        pendingWhitespace.setLength(0);
        held.setLength(0);
        state = State.TEXT;
        afterCall = true;
        calls++;
        listener.call(call.get().name(), call.get().arguments());
    }

    /** Emits the first {@code end} buffered characters as text, and rescans the rest. */
    private void releaseUntil(int end) {
        String rest = held.substring(end);
        held.setLength(end);
        release();
        for (int i = 0; i < rest.length() && !isFull(); i++) {
            accept(rest.charAt(i));
        }
    }

    private void release() {
        ready.append(afterCall && !hasText ? "" : pendingWhitespace).append(held, hiddenLength(), held.length());
        pendingWhitespace.setLength(0);
        held.setLength(0);
        state = State.TEXT;
        hasText = true;
        afterCall = false;
    }

    /**
     * Returns the length of a leading Llama 3 python tag in the buffer, or 0. The model also emits this tag before
     * ordinary text, from which it must be stripped.
     */
    private int hiddenLength() {
        return held.indexOf(CallFormat.PYTHON_TAG) == 0 ? CallFormat.PYTHON_TAG.length() : 0;
    }

    private void flush() {
        if (!ready.isEmpty()) {
            listener.text(ready.toString());
            ready.setLength(0);
        }
    }
}
