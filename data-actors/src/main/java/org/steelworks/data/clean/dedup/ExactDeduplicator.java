package org.steelworks.data.clean.dedup;

import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.MatchCriterion;
import org.steelworks.text.PythonText;
import org.steelworks.text.Unicode13;

/**
 * Drops documents whose text, stripped of surrounding white space, has the same MD5 as an earlier one.
 *
 * @param lowercase whether to ignore case
 * @param ignoreNonCharacter whether to ignore white space, digits and ASCII punctuation
 */
public record ExactDeduplicator(boolean lowercase, boolean ignoreNonCharacter) implements Deduplicator {
    public static final String NAME = "document_deduplicator";

    private static final Pattern NON_CHARACTER = Pattern.compile(
            "[\\x09-\\x0D\\x1C-\\x20\\x85\\u00A0\\u1680\\u2000-\\u200A\\u2028\\u2029\\u202F\\u205F\\u3000"
                    + Unicode13.DIGIT_CLASS + "!-/:-@\\[-`{-~]+");

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public int signatureLongs(long firstLong) {
        return 2;
    }

    @Override
    public long[] signature(String text) {
        String normalized = lowercase ? PythonText.lower(text) : text;
        normalized = ignoreNonCharacter ? NON_CHARACTER.matcher(normalized).replaceAll("") : normalized;
        byte[] bytes = PythonText.strip(normalized).getBytes(StandardCharsets.UTF_8);
        return Digests.longs(Digests.md5().digest(bytes));
    }

    @Override
    public MatchCriterion similarity() {
        return new MatchCriterion.Equal();
    }
}
