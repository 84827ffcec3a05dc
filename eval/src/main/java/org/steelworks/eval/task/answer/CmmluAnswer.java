package org.steelworks.eval.task.answer;

import java.util.Optional;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Extracts the chosen letter from a Chinese response to a CMMLU question. */
public final class CmmluAnswer {
    private static final LetterRules EXPLICIT_RULES = new LetterRules()
            .add("答案是X", "答案(?:选项)?[是为]：? ?([A-D])")
            .add("答案是选项X", "答案[是为]选项 ?([A-D])")
            .add("故选X", "故?选择?：? ?([A-D])")
            .add("X项正确", "([A-D]) ?选?项[是为]?正确")
            .add("正确选项是X", "正确的?选项[是为] ?([A-D])")
            .add("答案应该是X", "答案(?:应该)?[是为]([A-D])")
            .add("选项X正确", "选项 ?([A-D]) ?[是为]?正确")
            .add("选择答案X", "选择答案 ?([A-D])")
            .add("答案：X", "答案?：?([A-D])")
            .add("X符合题意", "([A-D])(?:选?项)?是?符合题意")
            .add("答案选项：X", "答案选项：? ?([A-D])")
            .add("答案为…X", "答案(?:选项)?为.*?([A-D])");
    private static final LetterRules COPULA_RULE = new LetterRules().add("是X", "[^不]是：? ?([A-D])");
    private static final Pattern CHOSEN = Pattern.compile("([A-D]).*?当选", Pattern.UNIX_LINES);
    private static final Pattern RIGHT = Pattern.compile("([A-D]).*?正确", Pattern.UNIX_LINES);
    private static final Pattern LETTER = Pattern.compile("[A-D]");

    private CmmluAnswer() {}

    /**
     * @param response the generated text
     * @param item the question. If no rule matches, its text seeds a random letter. Steel-LLM also picks a random
     *     letter then.
     */
    public static ExtractedAnswer of(String response, ChoiceItem item) {
        if (!response.isEmpty() && response.charAt(0) >= 'A' && response.charAt(0) <= 'D') {
            return new ExtractedAnswer(response.substring(0, 1), "begins with X");
        }
        return EXPLICIT_RULES
                .find(response)
                .or(() -> lastBefore(CHOSEN, response, "X…当选"))
                .or(() -> lastBefore(RIGHT, response, "X…正确"))
                .or(() -> COPULA_RULE.find(response))
                .or(() -> onlyLetter(response))
                .orElseGet(() -> randomLetter(item));
    }

    /** Returns the last letter before the keyword that ends the leftmost match. */
    private static Optional<ExtractedAnswer> lastBefore(Pattern pattern, String response, String rule) {
        Optional<ExtractedAnswer> found = Optional.empty();
        Matcher matcher = pattern.matcher(response);
        while (matcher.find()) {
            found = Optional.of(new ExtractedAnswer(matcher.group(1), rule));
            matcher = pattern.matcher(matcher.group().substring(1));
        }
        return found;
    }

    private static Optional<ExtractedAnswer> onlyLetter(String response) {
        Matcher matcher = LETTER.matcher(response);
        if (!matcher.find()) {
            return Optional.empty();
        }
        String letter = matcher.group();
        return matcher.find() ? Optional.empty() : Optional.of(new ExtractedAnswer(letter, "only letter"));
    }

    private static ExtractedAnswer randomLetter(ChoiceItem item) {
        int letter = new SplittableRandom(item.question().hashCode()).nextInt(ChoiceItem.LETTERS.size());
        return new ExtractedAnswer(ChoiceItem.LETTERS.get(letter), Similarity.NONE);
    }
}
