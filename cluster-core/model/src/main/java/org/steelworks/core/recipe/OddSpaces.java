package org.steelworks.core.recipe;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies characters that look like a space but are not one in YAML. They typically come from editors and web pages.
 */
final class OddSpaces {
    static final String HINT = "Replace it with ordinary spaces";

    private static final String ODD = "([\\t\\u00A0\\u2000-\\u200B\\u202F\\u3000])";
    private static final Pattern ANYWHERE = Pattern.compile(ODD);
    /** Matches in the indentation, or after a dash or a key's colon. */
    private static final Pattern IN_STRUCTURE = Pattern.compile("^[ -]*+(?:[\\w.]++: *+)?" + ODD);

    private static final Pattern AT_EDGE = Pattern.compile("^" + ODD + "|" + ODD + "$|:" + ODD);

    private OddSpaces() {}

    /** Describes the first such character in a text, for example {@code a tab}. */
    static Optional<String> in(String text) {
        return first(ANYWHERE, text);
    }

    /** Describes the first such character that breaks a line's structure. */
    static Optional<String> inStructure(String line) {
        return first(IN_STRUCTURE, line);
    }

    /** Describes the first such character that was meant as a separator but became part of a key. */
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
