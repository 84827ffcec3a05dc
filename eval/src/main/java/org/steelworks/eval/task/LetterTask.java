package org.steelworks.eval.task;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.PythonText;

/**
 * The ways in which exams are asked by letters: the answer is the letter that the model finds most likely behind the question.
 * Texts, names and versions are those of Steel-LLM's evaluation and of lm-eval 0.4.13.
 */
public enum LetterTask {
    CMMLU(ChoiceExam.CMMLU, Style.ORIGINAL, "cmmlu", "1.0", new Wording(Wording.CMMLU, "题目：", "答案是：", "")),
    CEVAL(ChoiceExam.CEVAL, Style.ORIGINAL, "ceval", "1.0", new Wording("", "以下是一道单项选择题，请直接给出答案。", "答案：", "")),
    CMMLU_LM_EVAL(ChoiceExam.CMMLU, Style.LM_EVAL, "cmmlu", "1.0", new Wording(Wording.CMMLU, "", "答案：", " ")),
    CEVAL_LM_EVAL(
            ChoiceExam.CEVAL,
            Style.LM_EVAL,
            "ceval-valid",
            "2.0",
            new Wording("以下是中国关于%s的单项选择题，请选出其中的正确答案。\n\n", "", "答案：", " ")),
    MMLU_LM_EVAL(
            ChoiceExam.MMLU,
            Style.LM_EVAL,
            "mmlu",
            "1.0",
            new Wording(
                    "The following are multiple choice questions (with answers) about %s.\n\n", "", "Answer:", " "));

    /**
     * @param header stands before everything and names the subject
     * @param lead stands before a question
     * @param cue stands where the answer is to follow
     * @param gap between the cue and the letter
     */
    private record Wording(String header, String lead, String cue, String gap) {
        static final String CMMLU = "以下是关于%s的单项选择题，请直接给出正确答案的选项。\n\n";
    }

    private final ChoiceExam exam;
    private final Style style;
    private final String key;
    private final String version;
    private final Wording wording;

    LetterTask(ChoiceExam exam, Style style, String key, String version, Wording wording) {
        this.exam = exam;
        this.style = style;
        this.key = key;
        this.version = version;
        this.wording = wording;
    }

    /** How an exam is asked by letters in that style; empty where the style does not know it so. */
    public static Optional<LetterTask> of(ChoiceExam exam, Style style) {
        return Arrays.stream(values())
                .filter(task -> task.exam == exam && task.style == style)
                .findFirst();
    }

    public Style style() {
        return style;
    }

    /**
     * The name of the whole in results.
     *
     * @param part of the exam's data that is asked
     */
    public String key(String part) {
        return part.equals(exam.split()) ? key : exam.key() + "_" + part;
    }

    /** Of the wording; numbers of different versions cannot be compared. */
    public String version() {
        return version;
    }

    /** Of the score of the whole. */
    public String groupVersion() {
        return this == MMLU_LM_EVAL ? "2" : version;
    }

    /** Names of the scores of a question, all with one value: letters are equally long, so none gains by its length. */
    public List<String> metrics() {
        return this == CMMLU_LM_EVAL || this == CEVAL_LM_EVAL ? List.of("acc", "acc_norm") : List.of("acc");
    }

    /** Whether a user says all this in a chat, and the letter begins the answer. */
    public boolean inChat() {
        return this == CEVAL;
    }

    /**
     * What stands before everything.
     *
     * @param subject its name in the exam's language
     */
    public String header(String subject) {
        return wording.header.formatted(subject);
    }

    /** A question, up to where the answer follows. */
    public String question(ChoiceItem item) {
        String question = style == Style.LM_EVAL ? PythonText.strip(item.question()) : item.question();
        StringBuilder text = new StringBuilder(wording.lead).append(question);
        for (int i = 0; i < item.options().size(); i++) {
            text.append('\n')
                    .append(ChoiceItem.LETTERS.get(i))
                    .append(". ")
                    .append(item.options().get(i));
        }
        return text.append('\n').append(wording.cue).toString();
    }

    /** A question with its answer, as it stands before others. */
    public String example(ChoiceItem item) {
        return question(item) + answer(item.letter()) + "\n\n";
    }

    /** A letter as it follows a question. */
    public String answer(String letter) {
        return wording.gap + letter;
    }
}
