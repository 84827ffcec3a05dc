package org.steelworks.data.read.unit;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.text.encoding.Encoding;

/**
 * Options for plain-text files whose format is detected automatically.
 *
 * @param document how a file is divided into documents
 * @param encoding the encoding of all files, or null to detect it per file
 */
public record TextFileOptions(Document document, Encoding encoding) {
    private static final String AUTO = "auto";

    /** One document per file, with automatic encoding detection. */
    public static final TextFileOptions DEFAULT = new TextFileOptions(Document.FILE, null);

    /**
     * Applies a recipe's settings. The value {@code auto} keeps the current setting.
     *
     * @param documentKey the key of a {@link Document}, or {@code auto}
     * @param encodingKey the key of an encoding, or {@code auto}
     */
    public TextFileOptions withOverrides(String documentKey, String encodingKey) {
        return new TextFileOptions(
                documentKey.equals(AUTO) ? document : Document.of(documentKey),
                encodingKey.equals(AUTO) ? encoding : Encoding.of(encodingKey));
    }

    /** The part of a text file that forms one document. */
    public enum Document {
        FILE("file", RawFormat.DOCUMENT),
        PARAGRAPH("paragraph", RawFormat.TXT),
        LINE("line", RawFormat.TXT_LINES);

        private final String key;
        private final RawFormat format;

        Document(String key, RawFormat format) {
            this.key = key;
            this.format = format;
        }

        /** The name on command lines. */
        public String key() {
            return key;
        }

        public RawFormat format() {
            return format;
        }

        /**
         * Looks up a value by key.
         *
         * @throws IllegalArgumentException if the key is unknown. The message lists the valid keys
         */
        public static Document of(String key) {
            return Arrays.stream(values())
                    .filter(document -> document.key.equals(key))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("a document is one of "
                            + Arrays.stream(values()).map(Document::key).collect(Collectors.joining(", "))
                            + ", not \"" + key + "\""));
        }
    }
}
