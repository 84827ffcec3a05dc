package org.steelworks.eval.task;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.eval.task.answer.CevalAnswer;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.eval.task.answer.CmmluAnswer;
import org.steelworks.eval.task.answer.Found;
import org.steelworks.eval.task.answer.MmluAnswer;

/** Exams with four options, and how Steel-LLM's evaluation asks them in a chat. */
public enum ChoiceExam {
    CMMLU("cmmlu", "test", 64, List.of("stem", "humanities", "social_science", "other", "china_specific")),
    CEVAL("ceval", "val", 1024, List.of("stem", "social_science", "humanities", "other", "hard")),
    MMLU("mmlu", "test", 1024, List.of("stem", "humanities", "social_science", "other"));

    private final String key;
    private final String split;
    private final int answerTokens;
    private final List<String> categories;
    private final Map<String, Subject> subjects;

    /** @param name in the exam's language */
    private record Subject(String name, List<String> categories) {}

    ChoiceExam(String key, String split, int answerTokens, List<String> categories) {
        this.key = key;
        this.split = split;
        this.answerTokens = answerTokens;
        this.categories = categories;
        this.subjects = load("/eval/" + key + "-subjects.tsv");
    }

    /** The exam of a task; empty where it is none of these. */
    public static Optional<ChoiceExam> of(EvalTask task) {
        return Arrays.stream(values())
                .filter(exam -> exam.key.equals(task.key()))
                .findFirst();
    }

    /** The name in folders and results. */
    public String key() {
        return key;
    }

    /** The part of the data whose answers are public. */
    public String split() {
        return split;
    }

    /** Most tokens of an answer. */
    public int answerTokens() {
        return answerTokens;
    }

    /** Groups of subjects with a score of their own, in the order in which they are shown. */
    public List<String> categories() {
        return categories;
    }

    /** The categories of a subject; none of one that the exam does not have. */
    public List<String> categoriesOf(String subject) {
        return subjects.containsKey(subject) ? subjects.get(subject).categories : List.of();
    }

    /** What prompts call a subject; one that the exam does not have is called by its key. */
    public String nameOf(String subject) {
        return subjects.containsKey(subject) ? subjects.get(subject).name : spaced(subject);
    }

    private static String spaced(String subject) {
        return subject.replace('_', ' ');
    }

    /** Whether the answers to a part of the data are kept secret: they are handed in to get a score. */
    public boolean keepsAnswers(String part) {
        return this == CEVAL && part.equals("test");
    }

    /** Names of all subjects. */
    public List<String> subjects() {
        return List.copyOf(subjects.keySet());
    }

    /** Whether a group's score is the share of right questions, and not the mean of its subjects' scores. */
    public boolean countsQuestions() {
        return this == MMLU;
    }

    /**
     * What the user says in the chat.
     *
     * @param reasoned whether the model is asked to think first, which only C-Eval knows
     */
    public String question(ChoiceItem item, boolean reasoned) {
        return switch (this) {
            case CMMLU -> chinese(block(item, "\n\n").replace("____", ""));
            case CEVAL -> {
                String block = block(item, "\n\n").replace("____。", "( )");
                yield reasoned ? "请一步步思考以下选择题的每个选项，然后再给出最终答案。\n\n 选择题：\n" + block : chinese(block);
            }
            case MMLU ->
                "The following is a multiple-choice question. Please choose the most suitable one among A, B, C and D as the"
                        + " answer to this question.\n\n" + block(item, "\n");
        };
    }

    private static String chinese(String block) {
        return "以下是一道单选题:\n" + block + "请给出答案。\n";
    }

    private static String block(ChoiceItem item, String behindQuestion) {
        StringBuilder text = new StringBuilder(item.question()).append(behindQuestion);
        for (int i = 0; i < item.options().size(); i++) {
            text.append(ChoiceItem.LETTERS.get(i))
                    .append(". ")
                    .append(item.options().get(i))
                    .append('\n');
        }
        return text.toString();
    }

    /** The letter that an answer means. */
    public Found answer(String response, ChoiceItem item, boolean reasoned) {
        return switch (this) {
            case CMMLU -> CmmluAnswer.of(response.replace("\n", ""), item);
            case CEVAL -> CevalAnswer.of(response.replace(question(item, reasoned), ""), item, reasoned);
            case MMLU -> MmluAnswer.of(response, item);
        };
    }

    /** Lines of a subject's key, its name where that is not the key, and its categories. */
    private static Map<String, Subject> load(String resource) {
        try (InputStream in = ChoiceExam.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException(
                        "resource " + resource + " is missing from this build: rebuild Steelworks");
            }
            Map<String, Subject> subjects = new LinkedHashMap<>();
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                String[] fields = line.split("\t", -1);
                String name = fields.length > 2 ? fields[1] : spaced(fields[0]);
                subjects.put(fields[0], new Subject(name, List.of(fields[fields.length - 1].split(",", -1))));
            }
            return subjects;
        } catch (IOException e) {
            throw new UncheckedIOException("resource " + resource + " cannot be read", e);
        }
    }
}
