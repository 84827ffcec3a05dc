package org.steelworks.eval.task.answer;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An ordered list of patterns. The first pattern that matches anywhere wins, and its leftmost match gives the letter.
 */
final class LetterRules {
    /** Python's regex semantics: only line feeds end lines, and word characters include all Unicode letters. */
    private static final int FLAGS = Pattern.UNIX_LINES | Pattern.UNICODE_CHARACTER_CLASS;

    private record Rule(String name, Pattern pattern) {}

    private final List<Rule> rules = new ArrayList<>();

    /** @param pattern a regex whose first group is the letter */
    LetterRules add(String name, String pattern) {
        rules.add(new Rule(name, Pattern.compile(pattern, FLAGS)));
        return this;
    }

    Optional<ExtractedAnswer> find(String text) {
        for (Rule rule : rules) {
            Matcher matcher = rule.pattern.matcher(text);
            if (matcher.find()) {
                return Optional.of(new ExtractedAnswer(matcher.group(1), rule.name));
            }
        }
        return Optional.empty();
    }

    /** Returns a lazy pattern for up to {@code maxLength} characters other than A to D. */
    static String gap(int maxLength) {
        return "[^A-D]{0," + maxLength + "}?";
    }
}
