package org.steelworks.data.clean.dedup;

import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.steelworks.text.PythonText;

/** Normalizes a text before its signature is computed. Equal instances normalize identically. */
public final class TextNormalizer {
    /** Matches a quotation or an escape in a regular expression. Group 1 is set for a word boundary or its negation. */
    private static final Pattern ESCAPE =
            Pattern.compile("\\\\(?:Q.*?(?:\\\\E|\\z)|c.|(b(?!\\{g})|B)|.)", Pattern.DOTALL);

    private final boolean lowercase;
    private final Pattern ignored;

    /**
     * @param lowercase whether to ignore case
     * @param ignorePattern a regular expression whose matches are deleted, or empty for none
     */
    public TextNormalizer(boolean lowercase, String ignorePattern) {
        this.lowercase = lowercase;
        try {
            // Compiling the original first gives an error the position that the user sees.
            ignored = withUnicodeBoundaries(Pattern.compile(ignorePattern));
        } catch (PatternSyntaxException e) {
            throw new IllegalArgumentException("ignore_pattern \"" + ignorePattern
                    + "\" is not a valid regular expression: " + e.getDescription() + " at index " + e.getIndex());
        }
    }

    /** Java's own word boundaries know only ASCII letters, unlike those of Data-Juicer and of release 0.4.0. */
    private static Pattern withUnicodeBoundaries(Pattern pattern) {
        return Pattern.compile(
                ESCAPE.matcher(pattern.pattern()).replaceAll(escape -> escape.group(1) == null ? "$0" : "(?U:$0)"));
    }

    String normalize(String text) {
        String normalized = lowercase ? PythonText.lower(text) : text;
        return ignored.pattern().isEmpty()
                ? normalized
                : ignored.matcher(normalized).replaceAll("");
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TextNormalizer normalizer
                && normalizer.lowercase == lowercase
                && normalizer.ignored.pattern().equals(ignored.pattern());
    }

    @Override
    public int hashCode() {
        return 31 * ignored.pattern().hashCode() + Boolean.hashCode(lowercase);
    }
}
