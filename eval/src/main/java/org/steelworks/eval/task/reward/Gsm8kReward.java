package org.steelworks.eval.task.reward;

import java.math.BigDecimal;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.eval.task.answer.ExtractedAnswer;

/**
 * A reward rule that checks the first number after {@code "#### "}, which is GSM8K's answer format. Numbers are
 * compared as text without thousands separators, so {@code 72.} and {@code 72.0} do not match 72.
 */
final class Gsm8kReward implements RewardRule {
    private static final Pattern MARKED = Pattern.compile("#### (-?[0-9.,]+)");
    /** Commas separate thousands, in the Western or the Indian way. */
    private static final Pattern NUMBER = Pattern.compile(
            "[-+]?(?:(?:[0-9]{1,3}(?:,[0-9]{2,3}){0,99},[0-9]{3}|[0-9]{1,400})(?:\\.[0-9]{0,400})?|\\.[0-9]{1,400})");
    /** Also captures the rest of a fraction, time or power, so that such a key is not mistaken for its first number. */
    private static final Pattern MARKED_KEY = Pattern.compile("#### (-?[0-9.,]+(?:[/:^eE][-+]?[0-9]+)?)");

    @Override
    public Optional<String> validate(AnswerKey key) {
        return NUMBER.matcher(keyNumber(key)).matches()
                ? Optional.empty()
                : Optional.of("'" + key.answer()
                        + "' is not a number: gsm8k needs a number such as 1,234.5, alone or after \"#### \"");
    }

    @Override
    public Optional<String> canonical(AnswerKey key) {
        String number = new BigDecimal(stripFormatting(keyNumber(key)))
                .stripTrailingZeros()
                .toPlainString();
        return Optional.of(number).filter(shortest -> !shortest.equals(expected(key)));
    }

    private static String keyNumber(AnswerKey key) {
        Matcher marked = MARKED_KEY.matcher(key.answer());
        String number = marked.find()
                ? marked.group(1).replaceFirst("[.,]$", "")
                : key.answer().strip();
        return number.replace("$", "").replace('\u2212', '-');
    }

    @Override
    public Optional<ExtractedAnswer> extract(String text, AnswerKey key) {
        return marked(text).map(number -> new ExtractedAnswer(number, "number behind ####"));
    }

    @Override
    public boolean isRight(ExtractedAnswer extracted, AnswerKey key) {
        return extracted.answer().equals(expected(key));
    }

    private static Optional<String> marked(String text) {
        Matcher matcher = MARKED.matcher(text);
        return matcher.find() ? Optional.of(stripFormatting(matcher.group(1))) : Optional.empty();
    }

    private static String expected(AnswerKey key) {
        return marked(key.answer()).orElseGet(() -> stripFormatting(key.answer().strip()));
    }

    private static String stripFormatting(String number) {
        return number.replace(",", "").replace("$", "");
    }
}
