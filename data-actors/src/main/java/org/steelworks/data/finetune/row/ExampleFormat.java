package org.steelworks.data.finetune.row;

import org.steelworks.text.chat.ParsedConversation;

/** The layout of an example row. */
public enum ExampleFormat {
    /** Fields for question and answer. */
    ALPACA("alpaca"),
    /** A list of turns with {@code from} and {@code value}. */
    SHAREGPT("sharegpt"),
    /** A list of turns with {@code role} and {@code content}. */
    MESSAGES("messages"),
    /** A prompt with {@code chosen} and {@code rejected}. */
    PREFERENCE("preference"),
    /** A prompt with a reference answer. */
    PROMPT("prompt");

    private final String key;

    ExampleFormat(String key) {
        this.key = key;
    }

    /** Returns this format's name in a recipe. */
    public String key() {
        return key;
    }

    public static ExampleFormat of(ParsedConversation.Form form) {
        return switch (form) {
            case FIELDS -> ALPACA;
            case SPEAKERS -> SHAREGPT;
            case ROLES -> MESSAGES;
        };
    }

    /** Returns the form that a recipe's format name selects, or null for automatic detection. */
    public static ParsedConversation.Form form(String format) {
        return switch (format) {
            case "alpaca" -> ParsedConversation.Form.FIELDS;
            case "sharegpt" -> ParsedConversation.Form.SPEAKERS;
            case "messages" -> ParsedConversation.Form.ROLES;
            default -> null;
        };
    }
}
