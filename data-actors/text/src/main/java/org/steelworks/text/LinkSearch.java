package org.steelworks.text;

/**
 * Iterates over the URLs in one text, for {@link LinkScanner}. Not thread-safe.
 *
 * <p>A URL is a prefix (a scheme, {@code www.} or a host and slash) followed by a body. The body is a sequence of
 * units, each one plain character or one parenthesized group. The longest such sequence is called a chain. The URL ends
 * after the chain's last unit that is not trailing punctuation, provided that it is not the first unit. Chains and
 * character runs are cached, because adjacent start positions share them.
 */
final class LinkSearch {
    private static final String TRAILING_PUNCTUATION = "`!()[]{};:'\".,<>?\u00AB\u00BB\u201C\u201D\u2018\u2019";

    private final char[] text;
    private final int length;
    private int start;
    private int end;

    /** The index found by {@link #findAnchor}. No remaining URL prefix can end before it. */
    private int anchor = -1;

    private int wordRunEnd;
    private int hostRunEnd;
    private int chainFrom = -1;
    private int closingStart;
    private int closingEnd;

    LinkSearch(char[] text) {
        this.text = text;
        this.length = text.length;
    }

    /** Whether there is another match; it is then at {@link #start} and {@link #end}. */
    boolean next() {
        int at = end;
        while (findAnchor(at)) {
            at = firstStart(at);
            while (at < anchor) {
                if (!isHostChar(text[at])) {
                    at++;
                } else if (atWordBoundary(at) && matchAt(at)) {
                    return true;
                } else {
                    at = afterWord(at);
                }
            }
            at = Math.max(at, anchor + 1);
        }
        return false;
    }

    /**
     * Finds the next anchor: a colon with a valid following character, {@code www}, or a letter and a slash. Every URL
     * prefix contains an anchor.
     */
    private boolean findAnchor(int from) {
        for (int i = from; i < length; i++) {
            char c = text[i];
            boolean found = (c == ':'
                            && i + 1 < length
                            && (text[i + 1] == '/' || text[i + 1] == '%' || isHostChar(text[i + 1])))
                    || (c == '/' && i > from && isLetter(text[i - 1]))
                    || ((c | 0x20) == 'w'
                            && i - 2 >= from
                            && (text[i - 1] | 0x20) == 'w'
                            && (text[i - 2] | 0x20) == 'w');
            if (found) {
                anchor = i;
                return true;
            }
        }
        return false;
    }

    /**
     * Scans back from the anchor over valid prefix characters, and returns the earliest possible start that is not
     * before {@code minStart}.
     */
    private int firstStart(int minStart) {
        int first = anchor;
        while (first > minStart) {
            int codePoint = Character.codePointBefore(text, first);
            if (codePoint != '.' && codePoint != '-' && !PythonCharacters.isRegexWord(codePoint)) {
                break;
            }
            first -= Character.charCount(codePoint);
        }
        return first;
    }

    int start() {
        return start;
    }

    int end() {
        return end;
    }

    /** Skips a run of ASCII letters and digits, which cannot contain a word boundary. */
    private int afterWord(int from) {
        int at = from + 1;
        if (PythonCharacters.isAsciiLetterOrDigit(text[from])) {
            while (at < length && PythonCharacters.isAsciiLetterOrDigit(text[at])) {
                at++;
            }
        }
        return at;
    }

    private boolean atWordBoundary(int at) {
        boolean before = at > 0 && PythonCharacters.isRegexWord(Character.codePointBefore(text, at));
        return before != PythonCharacters.isRegexWord(Character.codePointAt(text, at));
    }

    private boolean matchAt(int at) {
        int found = matchScheme(at);
        if (found < 0) {
            found = matchWww(at);
        }
        if (found < 0) {
            found = matchHost(at);
        }
        if (found < 0) {
            return false;
        }
        start = at;
        end = found;
        return true;
    }

    /** Matches a URL with the prefix {@code [a-z][\w-]+:(?:/{1,3}|[a-z0-9%])}. Returns its end, or -1. */
    private int matchScheme(int at) {
        if (!isLetter(text[at])) {
            return -1;
        }
        if (wordRunEnd <= at) {
            wordRunEnd = at;
            while (wordRunEnd < length) {
                int codePoint = Character.codePointAt(text, wordRunEnd);
                if (codePoint != '-' && !PythonCharacters.isRegexWord(codePoint)) {
                    break;
                }
                wordRunEnd += Character.charCount(codePoint);
            }
        }
        int colon = wordRunEnd;
        if (colon < at + 2 || colon + 1 >= length || text[colon] != ':') {
            return -1;
        }
        char c = text[colon + 1];
        if (c != '/') {
            return isLetter(c) || (c >= '0' && c <= '9') || c == '%' ? matchBody(colon + 2, colon + 2) : -1;
        }
        int afterSlashes = colon + 2;
        while (afterSlashes < length && afterSlashes < colon + 4 && text[afterSlashes] == '/') {
            afterSlashes++;
        }
        for (int body = afterSlashes; body > colon + 1; body--) {
            int found = matchBody(colon + 2, body);
            if (found >= 0) {
                return found;
            }
        }
        return -1;
    }

    /** Matches a URL with the prefix {@code www\d{0,3}[.]}. Returns its end, or -1. */
    private int matchWww(int at) {
        int dot = at + 3;
        if (dot >= length) {
            return -1;
        }
        for (int i = at; i < dot; i++) {
            if ((text[i] | 0x20) != 'w') {
                return -1;
            }
        }
        for (int digits = 0; digits < 3 && dot < length; digits++) {
            int codePoint = Character.codePointAt(text, dot);
            if (!PythonCharacters.isDigit(codePoint)) {
                break;
            }
            dot += Character.charCount(codePoint);
        }
        return dot < length && text[dot] == '.' ? matchBody(dot + 1, dot + 1) : -1;
    }

    /**
     * Matches a URL with the prefix {@code [a-z0-9.\-]+[.][a-z]{2,4}/}. Returns its end, or -1. The slash must follow
     * the whole run of host characters, and the dot must be the last dot of that run.
     */
    private int matchHost(int at) {
        if (hostRunEnd <= at) {
            hostRunEnd = at;
            while (hostRunEnd < length && isHostChar(text[hostRunEnd])) {
                hostRunEnd++;
            }
        }
        int slash = hostRunEnd;
        if (slash >= length || text[slash] != '/') {
            return -1;
        }
        int dot = slash - 1;
        while (dot > at && slash - dot <= 5 && isLetter(text[dot])) {
            dot--;
        }
        int letters = slash - dot - 1;
        boolean host = dot > at && text[dot] == '.' && letters >= 2 && letters <= 4;
        return host ? matchBody(slash + 1, slash + 1) : -1;
    }

    /**
     * Returns the end of the link whose body starts at {@code body}, or -1 if no closing unit follows the body's first
     * unit. {@code body} must be a unit boundary in the chain that starts at {@code from}.
     */
    private int matchBody(int from, int body) {
        if (chainFrom != from) {
            chainFrom = from;
            closingStart = -1;
            int at = from;
            for (int next = unitEnd(at); next >= 0; next = unitEnd(at)) {
                if (canEndUrl(at)) {
                    closingStart = at;
                    closingEnd = next;
                }
                at = next;
            }
        }
        return closingStart > body ? closingEnd : -1;
    }

    private boolean canEndUrl(int unit) {
        char c = text[unit];
        return c == '(' || TRAILING_PUNCTUATION.indexOf(c) < 0;
    }

    private int unitEnd(int at) {
        if (at >= length) {
            return -1;
        }
        char c = text[at];
        if (c == '(') {
            return groupEnd(at);
        }
        return isPlain(c) ? at + Character.charCount(Character.codePointAt(text, at)) : -1;
    }

    /** {@code \((plain+|(\(plain+\)))*\)} at an opening parenthesis; -1 if it does not match. */
    private int groupEnd(int open) {
        int at = open + 1;
        while (at < length) {
            char c = text[at];
            if (c == ')') {
                return at + 1;
            }
            if (c == '(') {
                int inner = at + 1;
                while (inner < length && isPlain(text[inner])) {
                    inner++;
                }
                if (inner == at + 1 || inner == length || text[inner] != ')') {
                    return -1;
                }
                at = inner + 1;
            } else if (isPlain(c)) {
                at++;
            } else {
                return -1;
            }
        }
        return -1;
    }

    private static boolean isPlain(char c) {
        return c != '(' && c != ')' && c != '<' && c != '>' && !PythonCharacters.isRegexSpace(c);
    }

    /** {@code [a-z]} ignoring case: the three extra characters fold to i, s and k. */
    private static boolean isLetter(char c) {
        return PythonCharacters.isAsciiLetter(c) || c == 0x130 || c == 0x17F || c == 0x212A;
    }

    private static boolean isHostChar(char c) {
        return PythonCharacters.isAsciiLetterOrDigit(c) || c == '.' || c == '-' || isLetter(c);
    }
}
