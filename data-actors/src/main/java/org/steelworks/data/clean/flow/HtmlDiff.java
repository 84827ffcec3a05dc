package org.steelworks.data.clean.flow;

import org.steelworks.core.html.Html;

/** Renders the difference between an operator's input and output as HTML. */
final class HtmlDiff {
    private HtmlDiff() {}

    /** Renders the input, with the removed part in a {@code del} element. */
    static String before(String before, String after) {
        return highlightDifference(before, after, "del");
    }

    /** Renders the output, with the new part in an {@code ins} element. */
    static String after(String before, String after) {
        return highlightDifference(after, before, "ins");
    }

    /** Wraps the part between the common prefix and the common suffix in a tag. */
    private static String highlightDifference(String text, String other, String tag) {
        int shorter = Math.min(text.length(), other.length());
        int from = 0;
        while (from < shorter && text.charAt(from) == other.charAt(from)) {
            from++;
        }
        from = from > 0 && Character.isHighSurrogate(text.charAt(from - 1)) ? from - 1 : from;
        int commonSuffix = 0;
        while (commonSuffix < shorter - from
                && text.charAt(text.length() - 1 - commonSuffix) == other.charAt(other.length() - 1 - commonSuffix)) {
            commonSuffix++;
        }
        int to = text.length() - commonSuffix;
        to = to < text.length() && Character.isLowSurrogate(text.charAt(to)) ? to + 1 : to;
        String middle = text.substring(from, to);
        return Html.escaped(text.substring(0, from))
                + (middle.isEmpty() ? "" : "<" + tag + ">" + Html.escaped(middle) + "</" + tag + ">")
                + Html.escaped(text.substring(to));
    }
}
