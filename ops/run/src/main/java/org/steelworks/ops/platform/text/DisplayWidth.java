package org.steelworks.ops.platform.text;

/**
 * Measures text in terminal columns (Unicode Standard Annex 11). CJK characters and emoji take two, and combining marks
 * take none.
 *
 * @param ambiguous the width of characters that are wide only in East Asian fonts, such as sparkline bars
 */
public record DisplayWidth(int ambiguous) {
    /** Treats ambiguous characters as narrow, as terminals outside East Asian locales do. */
    public static final DisplayWidth NARROW = new DisplayWidth(1);

    /** Returns the widths for a locale such as {@code zh_CN.UTF-8}. */
    public static DisplayWidth ofLocale(String locale) {
        boolean eastAsian = locale.startsWith("zh") || locale.startsWith("ja") || locale.startsWith("ko");
        return eastAsian ? new DisplayWidth(2) : NARROW;
    }

    /** Returns the width of a single line of text. */
    public int of(String text) {
        return text.codePoints().map(this::of).sum();
    }

    /** Returns the longest prefix that fits in {@code columns}. */
    public String truncate(String text, int columns) {
        int used = 0;
        for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
            used += of(text.codePointAt(i));
            if (used > columns) {
                return text.substring(0, i);
            }
        }
        return text;
    }

    private int of(int c) {
        int type = Character.getType(c);
        if (type == Character.NON_SPACING_MARK || type == Character.ENCLOSING_MARK || type == Character.FORMAT) {
            return 0;
        }
        if (isWide(c)) {
            return 2;
        }
        // the ambiguous ranges that our output uses: general punctuation, arrows, box drawing and block elements
        return c >= 0x2010 && c <= 0x27BF ? ambiguous : 1;
    }

    private static boolean isWide(int c) {
        return (c >= 0x1100 && c <= 0x115F)
                || (c >= 0x2E80 && c <= 0x303E)
                || (c >= 0x3041 && c <= 0xA4CF)
                || (c >= 0xA960 && c <= 0xA97C)
                || (c >= 0xAC00 && c <= 0xD7A3)
                || (c >= 0xF900 && c <= 0xFAFF)
                || (c >= 0xFE30 && c <= 0xFE6F)
                || (c >= 0xFF00 && c <= 0xFF60)
                || (c >= 0xFFE0 && c <= 0xFFE6)
                || (c >= 0x1F300 && c <= 0x1FAFF)
                || (c >= 0x20000 && c <= 0x3FFFD);
    }
}
