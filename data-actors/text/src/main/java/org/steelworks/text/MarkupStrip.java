package org.steelworks.text;

import java.util.HashMap;
import java.util.Map;

/**
 * Removes HTML markup but keeps lookalikes such as {@code i<n}, {@code a<b} and {@code List<String>}. An opening tag
 * must name a known element, and must have an attribute value, have a later end tag, or need no end tag.
 *
 * <p>Scripts and styles are removed with their content. Paragraphs, list items and rows start a new line. Character
 * references are decoded only if the text contained markup. Runs in linear time.
 */
public final class MarkupStrip {
    private static final String COMMENT = "<!--";
    private static final String COMMENT_END = "-->";
    private static final String DOCTYPE = "<!doctype";

    private final String text;
    private final Map<String, Integer> lastEndTagByName = new HashMap<>();
    private final int lastCommentEnd;
    private final StringBuilder out;
    /** The separator to write before the next text: 0 for none, a space or a line feed. */
    private char pendingSeparator;

    private boolean pendingBullet;

    private MarkupStrip(String text) {
        this.text = text;
        this.out = new StringBuilder(text.length());
        this.lastCommentEnd = text.lastIndexOf(COMMENT_END);
        for (int at = text.indexOf("</"); at >= 0; at = text.indexOf("</", at + 1)) {
            HtmlTag end = HtmlTag.at(text, at);
            if (end != null) {
                lastEndTagByName.put(end.name(), at);
            }
        }
    }

    /** Returns the text without markup, or the same instance if there is none. */
    public static String strip(String text) {
        return text.indexOf('<') < 0 ? text : new MarkupStrip(text).run();
    }

    private String run() {
        int copied = 0;
        boolean found = false;
        for (int at = text.indexOf('<'); at >= 0; at = text.indexOf('<', at + 1)) {
            int end = skipMarkup(at, copied);
            if (end > at) {
                found = true;
                copied = end;
                at = end - 1;
            }
        }
        if (!found) {
            return text;
        }
        appendText(copied, text.length());
        String stripped = HtmlReferences.decode(out.toString());
        return stripped.equals(text) ? text : stripped;
    }

    /**
     * If markup starts at {@code at}, copies the preceding text and returns the markup's end. Otherwise returns
     * {@code at}.
     */
    private int skipMarkup(int at, int copied) {
        if (text.startsWith(COMMENT, at) && lastCommentEnd >= at + COMMENT.length()) {
            appendText(copied, at);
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
            appendText(copied, at);
            return end + 1;
        }
        HtmlTag tag = HtmlTag.at(text, at);
        if (tag == null || !isMarkup(tag, at)) {
            return at;
        }
        appendText(copied, at);
        queueSeparator(tag);
        boolean hidden = !tag.isClosingTag() && HtmlNames.HIDDEN.contains(tag.name()) && hasEndTag(tag);
        return hidden ? skipPastEndTag(tag) : tag.end();
    }

    private boolean hasEndTag(HtmlTag startTag) {
        return lastEndTagByName.getOrDefault(startTag.name(), -1) >= startTag.end();
    }

    private boolean isMarkup(HtmlTag tag, int at) {
        boolean atWordBoundary = at == 0
                || !(Unicode13.LETTERS.contains(text.charAt(at - 1)) || Unicode13.DIGITS.contains(text.charAt(at - 1)));
        return tag.isClosingTag()
                || tag.hasAttributeValue()
                || hasEndTag(tag)
                || HtmlNames.STANDALONE.contains(tag.name())
                || (HtmlNames.OPTIONAL_END.contains(tag.name()) && atWordBoundary);
    }

    private int skipPastEndTag(HtmlTag startTag) {
        int at = startTag.end();
        while (true) {
            at = text.indexOf("</", at);
            HtmlTag end = HtmlTag.at(text, at);
            if (end != null && end.name().equals(startTag.name())) {
                return end.end();
            }
            at++;
        }
    }

    private void queueSeparator(HtmlTag tag) {
        if (HtmlNames.BLOCKS.contains(tag.name())) {
            pendingSeparator = '\n';
            pendingBullet = tag.name().equals("li") ? !tag.isClosingTag() : pendingBullet;
        } else if (pendingSeparator == 0
                && (tag.name().equals("td") || tag.name().equals("th"))) {
            pendingSeparator = ' ';
        }
    }

    /** Appends a range of the text. Whitespace after a pending separator is only source formatting, and is dropped. */
    private void appendText(int from, int to) {
        int start = from;
        while (start < to && text.charAt(start) <= ' ') {
            start++;
        }
        if (pendingSeparator == 0 || start == to) {
            out.append(text, pendingSeparator == 0 ? from : to, to);
            return;
        }
        boolean afterWhitespace = out.length() == 0 || Character.isWhitespace(out.charAt(out.length() - 1));
        boolean atLineStart = out.length() == 0 || out.charAt(out.length() - 1) == '\n';
        if (pendingSeparator == '\n' ? !atLineStart : !afterWhitespace) {
            out.append(pendingSeparator);
        }
        out.append(pendingBullet ? "* " : "").append(text, start, to);
        pendingSeparator = 0;
        pendingBullet = false;
    }
}
