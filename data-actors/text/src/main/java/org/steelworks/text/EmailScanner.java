package org.steelworks.text;

/**
 * Replaces email addresses that match {@code [A-Za-z0-9.\-+_]+@[a-z0-9.\-+_]+\.[a-z]+}, from left to right and without
 * backtracking. Each {@code @} is visited once, and the scan for its local part stops at the previous match or
 * {@code @}. Immutable.
 *
 * @param replacement the literal replacement for each address
 */
public record EmailScanner(String replacement) {

    /** Replaces all addresses. Returns the same instance if there are none. */
    public String replace(String text) {
        StringBuilder out = null;
        int copied = 0;
        for (int atSign = text.indexOf('@'); atSign >= 0; atSign = text.indexOf('@', atSign + 1)) {
            int start = atSign;
            while (start > copied && isLocal(text.charAt(start - 1))) {
                start--;
            }
            int end = start == atSign ? -1 : domainEnd(text, atSign + 1);
            if (end >= 0) {
                if (out == null) {
                    out = new StringBuilder(text.length());
                }
                out.append(text, copied, start).append(replacement);
                copied = end;
                atSign = end - 1;
            }
        }
        return out == null ? text : out.append(text, copied, text.length()).toString();
    }

    /** End of the greedy match of {@code D+ \. [a-z]+} at {@code from}, where D is the domain's class; -1 if none. */
    private static int domainEnd(String text, int from) {
        int domainCharsEnd = from;
        while (domainCharsEnd < text.length() && isDomain(text.charAt(domainCharsEnd))) {
            domainCharsEnd++;
        }
        for (int dot = domainCharsEnd - 2; dot > from; dot--) {
            if (text.charAt(dot) == '.' && isLower(text.charAt(dot + 1))) {
                int end = dot + 2;
                while (end < domainCharsEnd && isLower(text.charAt(end))) {
                    end++;
                }
                return end;
            }
        }
        return -1;
    }

    private static boolean isLower(char c) {
        return c >= 'a' && c <= 'z';
    }

    private static boolean isDomain(char c) {
        return isLower(c) || (c >= '0' && c <= '9') || c == '.' || c == '-' || c == '+' || c == '_';
    }

    private static boolean isLocal(char c) {
        return isDomain(c) || (c >= 'A' && c <= 'Z');
    }
}
