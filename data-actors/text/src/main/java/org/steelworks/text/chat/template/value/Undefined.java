package org.steelworks.text.chat.template.value;

/**
 * The value of what is not there. It can be written, as nothing, and asked whether it is there; all else fails.
 *
 * @param why a sentence for the failure
 */
public record Undefined(String why) {
    public static final Undefined ARGUMENT = new Undefined("an argument is missing");
}
