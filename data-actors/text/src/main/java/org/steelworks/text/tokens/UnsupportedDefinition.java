package org.steelworks.text.tokens;

/** Thrown for a part of a tokenizer that the built-in encoder does not support. {@link EngineRule} catches it. */
final class UnsupportedDefinition extends RuntimeException {
    UnsupportedDefinition(String reason) {
        super(reason, null, false, false);
    }

    static void check(boolean supported, String reason) {
        if (!supported) {
            throw new UnsupportedDefinition(reason);
        }
    }
}
