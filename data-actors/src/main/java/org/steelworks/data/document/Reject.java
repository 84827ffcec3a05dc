package org.steelworks.data.document;

/**
 * A record that is quarantined because it could not be converted to a {@link Document}.
 *
 * @param source the raw file, relative to the input root
 * @param line the 1-based line number, or 0 if the format has no lines
 * @param reason one sentence on what is wrong and what was expected
 * @param excerpt the first characters of the record, at most {@value #EXCERPT_CHARS}
 */
public record Reject(String source, long line, String reason, String excerpt) {
    /** Longest excerpt kept, in UTF-16 units. */
    public static final int EXCERPT_CHARS = 200;

    public Reject {
        if (excerpt.length() > EXCERPT_CHARS) {
            int end = Character.isHighSurrogate(excerpt.charAt(EXCERPT_CHARS - 1)) ? EXCERPT_CHARS - 1 : EXCERPT_CHARS;
            excerpt = excerpt.substring(0, end);
        }
    }

    /** Describes the record and the reason for a message. */
    public String describe() {
        return source + (line > 0 ? ", line " + line : "") + ": " + reason;
    }
}
