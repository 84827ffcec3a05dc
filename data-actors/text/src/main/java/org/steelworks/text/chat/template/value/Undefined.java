package org.steelworks.text.chat.template.value;

/**
 * Jinja's undefined value. It renders as an empty string and can be tested, but most other operations on it fail.
 *
 * @param reason the error message for those operations
 */
public record Undefined(String reason) {
    public static final Undefined ARGUMENT = new Undefined("an argument is missing");
}
