package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.node.TextNode;
import java.util.Map;
import java.util.Optional;

/**
 * Translates the arguments of a Gemma 4 call to JSON, one character at a time. They are an object whose keys have no
 * quotes, and whose strings stand between two {@link #QUOTE} tokens without any escapes. JSON's strings are accepted
 * too, as in transformers. A JSON parser must still check the result.
 */
final class GemmaArguments {
    static final String QUOTE = "<|\"|>";

    /** The first revisions of the template print a null as Python does. */
    private static final Map<String, String> PYTHON_WORDS = Map.of("None", "null", "True", "true", "False", "false");

    private enum State {
        STRUCTURE,
        RAW_STRING,
        JSON_STRING,
        ESCAPE,
        BROKEN
    }

    private final StringBuilder json = new StringBuilder();
    /** The opening brackets of the unfinished objects and lists. */
    private final StringBuilder brackets = new StringBuilder();
    /** The current key, literal, partial quote or raw string. */
    private final StringBuilder word = new StringBuilder();

    private State state = State.STRUCTURE;
    private boolean expectsKey;

    /** Translates arguments with their braces. Returns empty if they are broken or incomplete. */
    static Optional<String> toJson(String text) {
        GemmaArguments arguments = new GemmaArguments();
        text.chars().forEach(next -> arguments.accept((char) next));
        return arguments.areComplete() ? Optional.of(arguments.json.toString()) : Optional.empty();
    }

    /** Reads the next character, from the opening brace on. */
    void accept(char next) {
        switch (state) {
            case STRUCTURE -> readStructure(next);
            case RAW_STRING -> {
                int end = word.append(next).length() - QUOTE.length();
                if (end >= 0 && word.indexOf(QUOTE, end) >= 0) {
                    json.append(TextNode.valueOf(word.substring(0, end)));
                    word.setLength(0);
                    state = State.STRUCTURE;
                }
            }
            case JSON_STRING -> {
                json.append(next);
                state = switch (next) {
                    case '"' -> State.STRUCTURE;
                    case '\\' -> State.ESCAPE;
                    case '\n' -> State.BROKEN;
                    default -> State.JSON_STRING;
                };
            }
            case ESCAPE -> {
                json.append(next);
                state = State.JSON_STRING;
            }
            case BROKEN -> {}
        }
    }

    /** Whether more text may still complete the arguments. */
    boolean arePossible() {
        return state != State.BROKEN;
    }

    boolean areComplete() {
        return state == State.STRUCTURE && brackets.isEmpty();
    }

    private void readStructure(char next) {
        if (next == '<' || (!word.isEmpty() && word.charAt(0) == '<')) {
            if (!QUOTE.startsWith(word.append(next).toString())) {
                state = State.BROKEN;
            } else if (word.length() == QUOTE.length()) {
                word.setLength(0);
                state = State.RAW_STRING;
            }
        } else if (word.isEmpty() && next == '"') {
            json.append(next);
            state = State.JSON_STRING;
        } else if ((expectsKey ? "{},:" : "{},:[]").indexOf(next) >= 0) {
            readPunctuation(next);
        } else if (!word.isEmpty() || next > ' ') {
            word.append(next);
        }
    }

    private void readPunctuation(char next) {
        if (!word.isEmpty()) {
            String literal = word.toString().strip();
            json.append(expectsKey ? TextNode.valueOf(word.toString()) : PYTHON_WORDS.getOrDefault(literal, literal));
            word.setLength(0);
        }
        json.append(next);
        if (next == '{' || next == '[') {
            brackets.append(next);
        } else if (next == '}' || next == ']') {
            brackets.setLength(Math.max(0, brackets.length() - 1));
        }
        expectsKey = (next == '{' || next == ',') && brackets.indexOf("{", brackets.length() - 1) >= 0;
    }
}
