package org.steelworks.text;

/**
 * Replaces the URLs that Data-Juicer's link pattern matches. A URL starts at a word boundary with a head
 * ({@code scheme:/}, {@code www.} or {@code host.tld/}), continues with plain characters and parenthesized groups, and
 * ends with a closing character or group.
 *
 * <p>Matching is leftmost and greedy, as in a regex engine, but uses lookahead instead of backtracking. It needs linear
 * time and constant stack space. Immutable.
 *
 * @param replacement the literal replacement for each link
 */
public record LinkScanner(String replacement) {

    /** Replaces all links. Returns the same instance if there are none. */
    public String replace(String text) {
        char[] chars = text.toCharArray();
        LinkSearch search = new LinkSearch(chars);
        CharBuilder out = null;
        int copied = 0;
        while (search.next()) {
            if (out == null) {
                out = new CharBuilder(chars.length);
            }
            out.append(chars, copied, search.start());
            out.append(replacement);
            copied = search.end();
        }
        if (out == null) {
            return text;
        }
        out.append(chars, copied, chars.length);
        return out.toString();
    }
}
