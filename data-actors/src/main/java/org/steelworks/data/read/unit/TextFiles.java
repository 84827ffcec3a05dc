package org.steelworks.data.read.unit;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.text.encoding.Encoding;

/**
 * How plain text is read where its format is decided by what is in a file.
 *
 * @param document what a document is
 * @param encoding of all files, or null to decide for each by its content
 */
public record TextFiles(Document document, Encoding encoding) {
    private static final String AUTO = "auto";

    /** A file is a document, in the encoding that its content shows. */
    public static final TextFiles USUAL = new TextFiles(Document.FILE, null);

    /**
     * The same where a recipe says nothing else.
     *
     * @param said what a document is, by its key, or {@code auto}
     * @param encodingSaid by its key, or {@code auto}
     */
    public TextFiles unless(String said, String encodingSaid) {
        return new TextFiles(
                said.equals(AUTO) ? document : Document.of(said),
                encodingSaid.equals(AUTO) ? encoding : Encoding.of(encodingSaid));
    }

    /** What a document is in a text file. */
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
         * The one of that name.
         *
         * @throws IllegalArgumentException naming the known ones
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
