package org.steelworks.eval.task;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.PythonText;

/**
 * The prompt formats for letter-likelihood evaluation, in which the answer is the most likely letter after the
 * question. Prompts, names and versions match Steel-LLM's evaluation and lm-eval 0.4.13.
 */
public enum LetterTask {
    CMMLU(
            ChoiceBenchmark.CMMLU,
            Style.ORIGINAL,
            "cmmlu",
            "1.0",
            new PromptTemplate(PromptTemplate.CMMLU, "题目：", "答案是：", "")),
    CEVAL(
            ChoiceBenchmark.CEVAL,
            Style.ORIGINAL,
            "ceval",
            "1.0",
            new PromptTemplate("", "以下是一道单项选择题，请直接给出答案。", "答案：", "")),
    CMMLU_LM_EVAL(
            ChoiceBenchmark.CMMLU,
            Style.LM_EVAL,
            "cmmlu",
            "1.0",
            new PromptTemplate(PromptTemplate.CMMLU, "", "答案：", " ")),
    CEVAL_LM_EVAL(
            ChoiceBenchmark.CEVAL,
            Style.LM_EVAL,
            "ceval-valid",
            "2.0",
            new PromptTemplate("以下是中国关于%s的单项选择题，请选出其中的正确答案。\n\n", "", "答案：", " ")),
    MMLU_LM_EVAL(
            ChoiceBenchmark.MMLU,
            Style.LM_EVAL,
            "mmlu",
            "1.0",
            new PromptTemplate(
                    "The following are multiple choice questions (with answers) about %s.\n\n", "", "Answer:", " "));

    /**
     * The fixed texts of a prompt.
     *
     * @param header the opening text, which names the subject
     * @param questionPrefix the text before each question
     * @param cue the text that asks for the answer
     * @param delimiter the separator between the cue and the letter
     */
    private record PromptTemplate(String header, String questionPrefix, String cue, String delimiter) {
        static final String CMMLU = "以下是关于%s的单项选择题，请直接给出正确答案的选项。\n\n";
    }

    private final ChoiceBenchmark benchmark;
    private final Style style;
    private final String key;
    private final String version;
    private final PromptTemplate template;

    LetterTask(ChoiceBenchmark benchmark, Style style, String key, String version, PromptTemplate template) {
        this.benchmark = benchmark;
        this.style = style;
        this.key = key;
        this.version = version;
        this.template = template;
    }

    /** Returns the benchmark's letter-likelihood task in the given style, or empty if the style has none. */
    public static Optional<LetterTask> of(ChoiceBenchmark benchmark, Style style) {
        return Arrays.stream(values())
                .filter(task -> task.benchmark == benchmark && task.style == style)
                .findFirst();
    }

    public Style style() {
        return style;
    }

    /**
     * Returns the name of the overall group in results.
     *
     * @param split the evaluated split
     */
    public String key(String split) {
        return split.equals(benchmark.split()) ? key : benchmark.key() + "_" + split;
    }

    /** The prompt version. Scores of different versions are not comparable. */
    public String version() {
        return version;
    }

    /** The version of the overall group's score. */
    public String groupVersion() {
        return this == MMLU_LM_EVAL ? "2" : version;
    }

    /** The metric names. They all have the same value, because length normalization has no effect on single letters. */
    public List<String> metrics() {
        return this == CMMLU_LM_EVAL || this == CEVAL_LM_EVAL ? List.of("acc", "acc_norm") : List.of("acc");
    }

    /** Whether the prompt is sent as a user message, so that the letter starts the assistant's answer. */
    public boolean usesChatTemplate() {
        return this == CEVAL;
    }

    /**
     * Returns the opening text of a prompt.
     *
     * @param subject the subject's name in the benchmark's language
     */
    public String header(String subject) {
        return template.header.formatted(subject);
    }

    /** Formats a question up to and including the answer cue. */
    public String question(ChoiceItem item) {
        String question = style == Style.LM_EVAL ? PythonText.strip(item.question()) : item.question();
        StringBuilder text = new StringBuilder(template.questionPrefix).append(question);
        for (int i = 0; i < item.options().size(); i++) {
            text.append('\n')
                    .append(ChoiceItem.LETTERS.get(i))
                    .append(". ")
                    .append(item.options().get(i));
        }
        return text.append('\n').append(template.cue).toString();
    }

    /** Formats a question with its answer as a few-shot example. */
    public String example(ChoiceItem item) {
        return question(item) + answer(item.letter()) + "\n\n";
    }

    /** Formats a letter as the continuation of a question. */
    public String answer(String letter) {
        return template.delimiter + letter;
    }
}
