package org.steelworks.text;

import java.util.List;

/**
 * Replaces URLs in one pass. A URL is a known {@code scheme://} or {@code www.}, followed by ASCII characters. Adjacent
 * Chinese text, trailing punctuation and unmatched closing parentheses are kept. Immutable.
 *
 * @param replacement the literal replacement for each URL
 */
public record UrlReplacer(String replacement) {
    private static final List<String> PREFIXES = List.of("https://", "http://", "ftp://", "ftps://", "file://", "www.");
    /** Characters that terminate a URL. */
    private static final String TERMINATORS = "<>\"`{}|\\^";
    /** Punctuation that belongs to the sentence if it is at the end of a URL. */
    private static final String TRAILING_PUNCTUATION = ".,;:!?'*_";

    /** Replaces all URLs. Returns the same instance if there are none. */
    public String replace(String text) {
        StringBuilder out = null;
        int copied = 0;
        for (int i = 0; i < text.length(); i++) {
            int prefixLength = prefixLength(text, i);
            int end = prefixLength == 0 ? i : end(text, i, i + prefixLength);
            if (end > i + prefixLength) {
                out = out == null ? new StringBuilder(text.length()) : out;
                out.append(text, copied, i).append(replacement);
                copied = end;
                i = end - 1;
            }
        }
        return out == null ? text : out.append(text, copied, text.length()).toString();
    }

    /** The length of the URL prefix at this index, or 0. */
    private static int prefixLength(String text, int at) {
        char c = text.charAt(at);
        boolean isCandidate = c < 0x80 && "hfwHFW".indexOf(c) >= 0;
        if (!isCandidate || (at > 0 && PythonCharacters.isAsciiLetterOrDigit(text.charAt(at - 1)))) {
            return 0;
        }
        for (String prefix : PREFIXES) {
            if (text.regionMatches(true, at, prefix, 0, prefix.length())) {
                return prefix.length();
            }
        }
        return 0;
    }

    /** The end index of the URL that begins at {@code start} and has its host at {@code host}. */
    private static int end(String text, int start, int host) {
        int end = host;
        int parenDepth = 0;
        while (end < text.length() && isUrlChar(text.charAt(end))) {
            char c = text.charAt(end);
            parenDepth += c == '(' ? 1 : 0;
            if (c == ')' && --parenDepth < 0) {
                break;
            }
            end++;
        }
        while (end > host && TRAILING_PUNCTUATION.indexOf(text.charAt(end - 1)) >= 0) {
            end--;
        }
        return end > host ? end : start;
    }

    private static boolean isUrlChar(char c) {
        return c > ' ' && c < 0x7F && TERMINATORS.indexOf(c) < 0;
    }
}
