package org.steelworks.core.html;

import java.util.Locale;
import java.util.regex.Pattern;

/** Builds HTML. Text and attribute values are escaped; only {@link #raw} and {@link #add} take markup. */
public final class Html {
    private static final Pattern CONTROL = Pattern.compile("[\\x00-\\x08\\x0B-\\x1F]");

    private final StringBuilder out = new StringBuilder();

    /** Opens an element; attributes come as name, value, name, value, … and a null value leaves the attribute out. */
    public Html open(String tag, String... attributes) {
        out.append('<').append(tag);
        for (int i = 0; i < attributes.length; i += 2) {
            if (attributes[i + 1] != null) {
                out.append(' ').append(attributes[i]).append("=\"");
                escape(attributes[i + 1]);
                out.append('"');
            }
        }
        out.append('>');
        return this;
    }

    public Html close(String tag) {
        out.append("</").append(tag).append('>');
        return this;
    }

    public Html text(String text) {
        escape(text);
        return this;
    }

    /** Appends an element that contains only text. */
    public Html element(String tag, String text, String... attributes) {
        return open(tag, attributes).text(text).close(tag);
    }

    /** Appends trusted markup without escaping, such as this class's output or a chart. */
    public Html raw(String html) {
        out.append(html);
        return this;
    }

    /** Appends formatted markup. The values are not escaped: pass text through {@link #escaped}. */
    public void add(String html, Object... values) {
        raw(values.length == 0 ? html : String.format(Locale.ROOT, html, values));
    }

    /** Escapes text from a document. Control characters other than newline and tab become U+FFFD, so that they show. */
    public static String escaped(String text) {
        return new Html().text(CONTROL.matcher(text).replaceAll("\uFFFD")).toString();
    }

    private void escape(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '&' -> out.append("&amp;");
                case '<' -> out.append("&lt;");
                case '>' -> out.append("&gt;");
                case '"' -> out.append("&quot;");
                case '\'' -> out.append("&#39;");
                default -> out.append(c);
            }
        }
    }

    @Override
    public String toString() {
        return out.toString();
    }
}
