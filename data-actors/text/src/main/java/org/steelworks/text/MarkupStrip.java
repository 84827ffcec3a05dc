package org.steelworks.text;

import java.util.HashMap;
import java.util.Map;

/**
 * Takes HTML's mark-up out of a text and nothing else. A {@code <} begins a tag where a known element's name follows, and
 * besides an attribute with a value stands in it, or the element's end comes later, or it needs none: {@code i<n}, {@code a<b}
 * and {@code List<String>} stay. Scripts and styles go with their tags; paragraphs, items and rows begin a line. Character
 * references are decoded where there was a tag. Time is linear in the text.
 */
public final class MarkupStrip {
    private static final String COMMENT = "<!--";
    private static final String COMMENT_END = "-->";
    private static final String DOCTYPE = "<!doctype";

    private final String text;
    private final Map<String, Integer> lastEnds = new HashMap<>();
    private final int lastCommentEnd;
    private final StringBuilder out;
    /** What has to stand before the next text: nothing, a blank, or a line end. */
    private char border;

    private boolean item;

    private MarkupStrip(String text) {
        this.text = text;
        this.out = new StringBuilder(text.length());
        this.lastCommentEnd = text.lastIndexOf(COMMENT_END);
        for (int at = text.indexOf("</"); at >= 0; at = text.indexOf("</", at + 1)) {
            HtmlTag end = HtmlTag.at(text, at);
            if (end != null) {
                lastEnds.put(end.name(), at);
            }
        }
    }

    /** The text without mark-up; the argument itself where there is none. */
    public static String strip(String text) {
        return text.indexOf('<') < 0 ? text : new MarkupStrip(text).run();
    }

    private String run() {
        int copied = 0;
        boolean found = false;
        for (int at = text.indexOf('<'); at >= 0; at = text.indexOf('<', at + 1)) {
            int end = behindMarkup(at, copied);
            if (end > at) {
                found = true;
                copied = end;
                at = end - 1;
            }
        }
        if (!found) {
            return text;
        }
        add(copied, text.length());
        String stripped = HtmlReferences.decode(out.toString());
        return stripped.equals(text) ? text : stripped;
    }

    /** Copies the text before the mark-up at a place and answers where the mark-up ends; the place itself where none is. */
    private int behindMarkup(int at, int copied) {
        if (text.startsWith(COMMENT, at) && lastCommentEnd >= at + COMMENT.length()) {
            add(copied, at);
            return text.indexOf(COMMENT_END, at + COMMENT.length()) + COMMENT_END.length();
        }
        if (text.regionMatches(true, at, DOCTYPE, 0, DOCTYPE.length())) {
            int end = at + 1;
            while (end < text.length() && "<>".indexOf(text.charAt(end)) < 0) {
                end++;
            }
            if (end == text.length() || text.charAt(end) == '<') {
                return at;
            }
            add(copied, at);
            return end + 1;
        }
        HtmlTag tag = HtmlTag.at(text, at);
        if (tag == null || !isMarkup(tag, at)) {
            return at;
        }
        add(copied, at);
        mark(tag);
        boolean hidden = !tag.closes() && HtmlNames.HIDDEN.contains(tag.name()) && hasEnd(tag);
        return hidden ? behindEnd(tag) : tag.end();
    }

    private boolean hasEnd(HtmlTag begin) {
        return lastEnds.getOrDefault(begin.name(), -1) >= begin.end();
    }

    private boolean isMarkup(HtmlTag tag, int at) {
        boolean apart = at == 0
                || !(Unicode13.LETTERS.contains(text.charAt(at - 1)) || Unicode13.DIGITS.contains(text.charAt(at - 1)));
        return tag.closes()
                || tag.described()
                || hasEnd(tag)
                || HtmlNames.ALONE.contains(tag.name())
                || (HtmlNames.OPEN.contains(tag.name()) && apart);
    }

    private int behindEnd(HtmlTag begin) {
        int at = begin.end();
        while (true) {
            at = text.indexOf("</", at);
            HtmlTag end = HtmlTag.at(text, at);
            if (end != null && end.name().equals(begin.name())) {
                return end.end();
            }
            at++;
        }
    }

    private void mark(HtmlTag tag) {
        if (HtmlNames.BLOCKS.contains(tag.name())) {
            border = '\n';
            item = tag.name().equals("li") ? !tag.closes() : item;
        } else if (border == 0 && (tag.name().equals("td") || tag.name().equals("th"))) {
            border = ' ';
        }
    }

    /** Appends a part of the text; blanks alone beside a border are the source's layout. */
    private void add(int from, int to) {
        int start = from;
        while (start < to && text.charAt(start) <= ' ') {
            start++;
        }
        if (border == 0 || start == to) {
            out.append(text, border == 0 ? from : to, to);
            return;
        }
        boolean begun = out.length() == 0 || Character.isWhitespace(out.charAt(out.length() - 1));
        boolean lineBegun = out.length() == 0 || out.charAt(out.length() - 1) == '\n';
        if (border == '\n' ? !lineBegun : !begun) {
            out.append(border);
        }
        out.append(item ? "* " : "").append(text, start, to);
        border = 0;
        item = false;
    }
}
