package org.steelworks.ops.serve;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.steelworks.text.tokens.Tokenizer;

/** Formats tokens for logprobs: as text, or as escaped bytes if the token is not valid UTF-8. */
record TokenLabels(Tokenizer tokenizer) {

    /** Returns a label such as {@code 中} or {@code bytes:\xe4\xb8}. */
    String of(int id) {
        byte[] bytes = tokenizer.bytes(id);
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            StringBuilder label = new StringBuilder("bytes:");
            for (byte value : bytes) {
                label.append(String.format(Locale.ROOT, "\\x%02x", value));
            }
            return label.toString();
        }
    }

    byte[] bytes(int id) {
        return tokenizer.bytes(id);
    }
}
