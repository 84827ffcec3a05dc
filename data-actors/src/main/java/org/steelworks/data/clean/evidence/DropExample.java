package org.steelworks.data.clean.evidence;

/**
 * A document that a mapper changed or a filter dropped.
 *
 * @param source the document's file
 * @param index the document's index in the file, or in its work unit until the units are merged
 * @param before an excerpt of the operator's input
 * @param after the corresponding excerpt of its output, or null for a filter
 */
public record DropExample(String source, long index, String before, String after) {
    private static final int EXCERPT_CHARS = 300;
    private static final int CONTEXT_CHARS = 80;

    /** Creates an example with excerpts around the first difference. */
    static DropExample changed(String source, long index, String before, String after) {
        int commonPrefix = 0;
        int shorter = Math.min(before.length(), after.length());
        while (commonPrefix < shorter && before.charAt(commonPrefix) == after.charAt(commonPrefix)) {
            commonPrefix++;
        }
        int from = Math.max(0, commonPrefix - CONTEXT_CHARS);
        return new DropExample(source, index, excerpt(before, from), excerpt(after, from));
    }

    /** The beginning of a text. */
    static String excerpt(String text) {
        return excerpt(text, 0);
    }

    private static String excerpt(String text, int from) {
        int start = splitsSurrogatePair(text, from) ? from - 1 : from;
        int end = Math.min(text.length(), start + EXCERPT_CHARS);
        end = splitsSurrogatePair(text, end) ? end - 1 : end;
        return (start > 0 ? "…" : "") + text.substring(start, Math.max(start, end)) + (end < text.length() ? "…" : "");
    }

    private static boolean splitsSurrogatePair(String text, int at) {
        return at > 0
                && at < text.length()
                && Character.isLowSurrogate(text.charAt(at))
                && Character.isHighSurrogate(text.charAt(at - 1));
    }

    DropExample withIndexOffset(long offset) {
        return new DropExample(source, index + offset, before, after);
    }
}
