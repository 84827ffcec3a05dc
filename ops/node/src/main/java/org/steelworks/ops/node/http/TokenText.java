package org.steelworks.ops.node.http;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a token that a person has saved in a file. */
public final class TokenText {
    /** Far more than any token has, so that callers can refuse a longer one. */
    private static final int MAX_BYTES = 1 << 16;

    private TokenText() {}

    /** Returns the text without surrounding white space. Windows saves it with a byte order mark, or as UTF-16. */
    public static String read(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES);
            boolean isUtf16 = bytes.length >= 2 && (bytes[0] == (byte) 0xFF || bytes[0] == (byte) 0xFE);
            String text = new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
            return text.replaceFirst("^\uFEFF", "").strip();
        }
    }
}
