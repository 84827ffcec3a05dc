package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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

        /** @param arguments a JSON object. If the model writes JSON, it is the model's text */
        void call(String name, String arguments);
    }

    private enum State {
        TEXT,
        OBJECT,
        TERMINATOR,
        REASONING
    }

    private final List<CallSyntax> syntaxes;
    private final ReasoningTags tags;
    private final int maxCalls;
    private final Listener listener;
    /** Confirmed text that has not been emitted yet. */
    private final StringBuilder pendingText = new StringBuilder();
    /** Buffered whitespace, which is dropped if a call follows. */
    private final StringBuilder pendingWhitespace = new StringBuilder();
    /** A possible call, buffered from its opening tag. */
    private final StringBuilder buffer = new StringBuilder();

    private State state = State.TEXT;
    // The current or latest call: its syntax, its function name if that precedes the arguments, and the range of its
    // JSON object or arguments in the buffer.
    private CallSyntax syntax;
    private String name;
    private int objectStart;
    private int objectEnd;
    private PythonArguments pythonArguments;

    private boolean hasText;
    private boolean afterCall;
    private boolean inString;
    private boolean escaped;
    private boolean ended;
    private int depth;
    private int callCount;

    /**
     * @param formats the call formats that the model may use
     * @param schemas the {@code parameters} of each callable function, by name
     * @param maxCalls the maximum number of calls. All later output is dropped
     */
    public CallScanner(
            List<CallFormat> formats,
            Map<String, JsonNode> schemas,
            ReasoningTags tags,
            int maxCalls,
            Listener listener) {
        this.syntaxes =
                formats.stream().map(format -> new CallSyntax(format, schemas)).toList();
        this.tags = tags;
        this.maxCalls = maxCalls;
        this.listener = listener;
    }

    public int callCount() {
        return callCount;
    }

    /** Whether the maximum number of calls has been reached. */
    public boolean reachedMaxCalls() {
        return callCount >= maxCalls;
    }

    /** Reads the next piece of the answer. */
    public void accept(String chunk) {
        for (int i = 0; i < chunk.length() && !reachedMaxCalls(); i++) {
            accept(chunk.charAt(i));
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
            emitPrefixAsText(tags.open().length());
        }
        if (!buffer.isEmpty() || !afterCall) {
            emitBufferAsText();
        }
        flush();
    }

    private void accept(char next) {
        if (buffer.isEmpty() && Character.isWhitespace(next)) {
            pendingWhitespace.append(next);
            return;
        }
        buffer.append(next);
        switch (state) {
            case TEXT -> findStart();
            case OBJECT -> {
                if (endsObject(next)) {
                    objectEnd = buffer.length();
                    state = State.TERMINATOR;
                    findEnd();
                }
            }
            case TERMINATOR -> findEnd();
            case REASONING -> {
                if (buffer.indexOf(tags.close(), buffer.length() - tags.close().length()) >= 0) {
                    emitBufferAsText();
                }
            }
        }
    }

    private void findStart() {
        boolean isPartialMatch = !ended && tags.open().startsWith(buffer.toString());
        if (isPartialMatch && buffer.length() == tags.open().length()) {
            state = State.REASONING;
            return;
        }
        for (CallSyntax candidate : syntaxes) {
            boolean followsCall = afterCall && candidate.equals(syntax);
            if (candidate.isBare && hasText) {
                continue;
            }
            Matcher head = (followsCall ? candidate.nextCallStart : candidate.firstCallStart).matcher(buffer);
            if (head.matches()) {
                syntax = candidate;
                name = head.group(1);
                objectStart = buffer.length() - 1;
                depth = 1;
                pythonArguments = new PythonArguments();
                pythonArguments.accept(buffer.charAt(objectStart));
                state = State.OBJECT;
                return;
            }
            isPartialMatch |= head.hitEnd();
        }
        if (afterCall) {
            Matcher last = syntax.closingPattern.matcher(buffer);
            if (last.matches()) {
                buffer.setLength(0);
                return;
            }
            isPartialMatch |= last.hitEnd();
        }
        if (!isPartialMatch) {
            emitPrefixAsText(Math.max(1, pythonTagLength()));
        }
    }

    private boolean endsObject(char next) {
        return switch (syntax.arguments) {
            case JSON -> endsJson(next);
            case PYTHON -> pythonArguments.accept(next);
            case XML -> XmlArguments.areComplete(buffer, objectStart);
        };
    }

    private boolean endsJson(char next) {
        if (inString) {
            inString = escaped || next != '"';
            escaped = !escaped && next == '\\';
            return false;
        }
        inString = next == '"';
        depth += next == '{' ? 1 : next == '}' ? -1 : 0;
        return depth == 0;
    }

    private void findEnd() {
        Matcher terminator = syntax.terminator.matcher(buffer).region(objectEnd, buffer.length());
        if (!terminator.matches()) {
            if (!terminator.hitEnd()) {
                emitPrefixAsText(objectEnd);
            }
            return;
        }
        Optional<CallSyntax.Call> call = syntax.parse(name, buffer.substring(objectStart, objectEnd));
        if (call.isEmpty()) {
            emitBufferAsText();
            return;
        }
        flush();
        pendingWhitespace.setLength(0);
        buffer.setLength(0);
        state = State.TEXT;
        afterCall = true;
        callCount++;
        listener.call(call.get().name(), call.get().arguments());
    }

    /** Emits the first {@code end} buffered characters as text, and rescans the rest. */
    private void emitPrefixAsText(int end) {
        String rest = buffer.substring(end);
        buffer.setLength(end);
        emitBufferAsText();
        for (int i = 0; i < rest.length() && !reachedMaxCalls(); i++) {
            accept(rest.charAt(i));
        }
    }

    private void emitBufferAsText() {
        pendingText
                .append(afterCall && !hasText ? "" : pendingWhitespace)
                .append(buffer, pythonTagLength(), buffer.length());
        pendingWhitespace.setLength(0);
        buffer.setLength(0);
        state = State.TEXT;
        hasText = true;
        afterCall = false;
    }

    /**
     * Returns the length of a leading Llama 3 python tag in the buffer, or 0. The model also emits this tag before
     * ordinary text, from which it must be stripped.
     */
    private int pythonTagLength() {
        return buffer.indexOf(CallFormat.PYTHON_TAG) == 0 ? CallFormat.PYTHON_TAG.length() : 0;
    }

    private void flush() {
        if (!pendingText.isEmpty()) {
            listener.text(pendingText.toString());
            pendingText.setLength(0);
        }
    }
}
