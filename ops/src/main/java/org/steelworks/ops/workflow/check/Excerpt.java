package org.steelworks.ops.workflow.check;

import org.steelworks.data.finetune.row.InputReport;

/** Shortens text from a server or a model for one line of a terminal. */
final class Excerpt {
    private static final int MAX_CHARACTERS = 160;

    private Excerpt() {}

    /** Returns the text in quotes, with its control characters escaped. */
    static String of(String text) {
        boolean isLong = text.codePointCount(0, text.length()) > MAX_CHARACTERS;
        return '"'
                + InputReport.escapeControlCharacters(
                        isLong ? text.substring(0, text.offsetByCodePoints(0, MAX_CHARACTERS)) + "…" : text)
                + '"';
    }

    /** Quotes up to {@code length} code points, and marks each end at which the text continues. */
    static String ofPart(int[] text, int from, int length) {
        int end = Math.min(text.length, from + length);
        return of((from > 0 ? "…" : "") + new String(text, from, end - from) + (end < text.length ? "…" : ""));
    }
}
