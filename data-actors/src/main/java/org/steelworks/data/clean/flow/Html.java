package org.steelworks.data.clean.flow;

import java.util.Locale;

/** A page that is being written. */
final class Html {
    private final StringBuilder page = new StringBuilder();

    /** Appends mark-up; values are put into it as they are, so text goes through {@link #escaped}. */
    void add(String html, Object... values) {
        page.append(values.length == 0 ? html : String.format(Locale.ROOT, html, values));
    }

    /** Text as text. */
    static String escaped(String text) {
        StringBuilder out = new StringBuilder(text.length() + 16);
        text.codePoints().forEach(c -> {
            switch (c) {
                case '&' -> out.append("&amp;");
                case '<' -> out.append("&lt;");
                case '>' -> out.append("&gt;");
                case '\'' -> out.append("&#39;");
                case '"' -> out.append("&quot;");
                default -> out.appendCodePoint(c < ' ' && c != '\n' && c != '\t' ? 0xFFFD : c);
            }
        });
        return out.toString();
    }

    /** Whole numbers with thousands, others with four digits. */
    static String number(double value) {
        return value == Math.rint(value) && Math.abs(value) < 1e15
                ? String.format(Locale.ROOT, "%,d", (long) value)
                : String.format(Locale.ROOT, "%.4g", value).replaceFirst("(\\.[0-9]*?)0+$", "$1");
    }

    @Override
    public String toString() {
        return page.toString();
    }
}
