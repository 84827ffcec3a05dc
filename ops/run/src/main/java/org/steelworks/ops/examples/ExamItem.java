package org.steelworks.ops.examples;

import java.util.List;
import java.util.stream.IntStream;

/**
 * One multiple-choice question.
 *
 * @param options the four option texts, A to D
 * @param answer the index of the correct option
 * @param explanation a sentence that states the fact, for the training exercises
 */
record ExamItem(World.Subject subject, String question, List<String> options, int answer, String explanation) {

    String letter() {
        return letter(answer);
    }

    static String letter(int index) {
        return String.valueOf((char) ('A' + index));
    }

    /** Draws the index of a wrong option. */
    int wrongOption(CounterRandom random) {
        return (answer + 1 + random.nextInt(options.size() - 1)) % options.size();
    }

    /** The zero-shot prompt of the logit-based CMMLU evaluation. The next token is the answer's letter. */
    String prompt() {
        StringBuilder out = new StringBuilder("以下是关于")
                .append(subject.zh())
                .append("的单项选择题，请直接给出正确答案的选项。\n\n题目：")
                .append(question);
        return appendOptions(out).append("\n答案是：").toString();
    }

    /**
     * Names the wrong options in a random order, each with its letter. An answer alone gives a small model too few
     * examples of which letter belongs to an option.
     */
    String wrongOptionLetters(CounterRandom random) {
        List<String> pairs = IntStream.range(0, options.size())
                .filter(option -> option != answer)
                .mapToObj(option -> options.get(option) + "：" + letter(option))
                .toList();
        return String.join("、", random.shuffled(pairs));
    }

    /** The question and its options as a user message. */
    String chatPrompt() {
        return appendOptions(new StringBuilder(question)).toString();
    }

    /** An assistant message that chooses the option with the given index. */
    String chatAnswer(int option) {
        return "%s，答案是%s。".formatted(options.get(option), letter(option));
    }

    String englishPrompt() {
        StringBuilder out = new StringBuilder("The following is a multiple choice question about ")
                .append(subject.en())
                .append(".\n\n")
                .append(question);
        return appendOptions(out).append("\nAnswer: ").toString();
    }

    /** A deduplication key. Items with the same answer and options share it, regardless of option order and wording. */
    String deduplicationKey() {
        return options.get(answer) + options.stream().sorted().toList();
    }

    private StringBuilder appendOptions(StringBuilder out) {
        for (int i = 0; i < options.size(); i++) {
            out.append('\n').append(letter(i)).append(". ").append(options.get(i));
        }
        return out;
    }
}
