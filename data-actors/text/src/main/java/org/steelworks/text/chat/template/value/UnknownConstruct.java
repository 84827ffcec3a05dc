package org.steelworks.text.chat.template.value;

/**
 * Thrown if a template has invalid or unsupported syntax. The message is a clause that names the construct and its
 * line.
 */
public final class UnknownConstruct extends IllegalArgumentException {
    public UnknownConstruct(int line, String construct) {
        super("line " + line + " has " + construct);
    }
}
