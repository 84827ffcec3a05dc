package org.steelworks.core.recipe;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names characters that look like a space and that YAML does not accept as one. They come from editors and web pages. */
final class OddSpaces {
    static final String HINT = "Replace it with ordinary spaces";

    private static final String ODD = "([\\t\\u00A0\\u2000-\\u200B\\u202F\\u3000])";
    private static final Pattern ANYWHERE = Pattern.compile(ODD);
    /** In the indentation, or after a dash or a key's colon. */
    private static final Pattern IN_STRUCTURE = Pattern.compile("^[ -]*+(?:[\\w.]++: *+)?" + ODD);

    private static final Pattern AT_EDGE = Pattern.compile("^" + ODD + "|" + ODD + "$|:" + ODD);

    private OddSpaces() {}

    /** The first one in a text, such as {@code a tab}. */
    static Optional<String> in(String text) {
        return first(ANYWHERE, text);
    }

    /** The first one that makes a line's structure invalid. */
    static Optional<String> inStructure(String line) {
        return first(IN_STRUCTURE, line);
    }

    /** The first one that became part of a key because it stands where a space belongs. */
    static Optional<String> inKey(String key) {
        return first(AT_EDGE, key);
    }

    private static Optional<String> first(Pattern pattern, String text) {
        Matcher found = pattern.matcher(text);
        return found.find() ? Optional.of(name(text.charAt(found.end() - 1))) : Optional.empty();
    }

    private static String name(char c) {
        String kind =
                switch (c) {
                    case '\u00A0', '\u2007', '\u202F' -> "a no-break space";
                    case '\u3000' -> "a full-width space";
                    case '\u200B' -> "a zero-width space";
                    default -> "a typographic space";
                };
        return c == '\t' ? "a tab" : String.format(Locale.ROOT, "%s (U+%04X)", kind, (int) c);
    }
}
