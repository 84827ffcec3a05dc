package org.steelworks.eval.task.reward;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.eval.task.answer.Found;

/**
 * The first number behind {@code "#### "}, as GSM8K writes its answers. Numbers are compared as texts, without marks of thousands:
 * {@code 72.} and {@code 72.0} are not 72.
 */
final class MarkedNumber implements RewardRule {
    private static final Pattern MARKED = Pattern.compile("#### (-?[0-9.,]+)");
    private static final Pattern NUMBER = Pattern.compile("-?[0-9]*\\.?[0-9]+");

    @Override
    public Optional<String> fault(AnswerKey key) {
        return NUMBER.matcher(truth(key)).matches()
                ? Optional.empty()
                : Optional.of("'" + key.answer() + "' is not a number: gsm8k needs a number, alone or after \"#### \"");
    }

    @Override
    public Optional<Found> find(String text, AnswerKey key) {
        return marked(text).map(number -> new Found(number, "number behind ####"));
    }

    @Override
    public boolean isRight(Found found, AnswerKey key) {
        return found.answer().equals(truth(key));
    }

    private static Optional<String> marked(String text) {
        Matcher matcher = MARKED.matcher(text);
        return matcher.find() ? Optional.of(plain(matcher.group(1))) : Optional.empty();
    }

    private static String truth(AnswerKey key) {
        return marked(key.answer()).orElseGet(() -> plain(key.answer().strip()));
    }

    private static String plain(String number) {
        return number.replace(",", "").replace("$", "");
    }
}
