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
import org.steelworks.eval.task.answer.ExtractedAnswer;
import org.steelworks.eval.task.answer.MmluAnswer;

/** The four-option multiple-choice benchmarks, with the chat prompts of Steel-LLM's evaluation. */
public enum ChoiceBenchmark {
    CMMLU("cmmlu", "test", 64, List.of("stem", "humanities", "social_science", "other", "china_specific")),
    CEVAL("ceval", "val", 1024, List.of("stem", "social_science", "humanities", "other", "hard")),
    MMLU("mmlu", "test", 1024, List.of("stem", "humanities", "social_science", "other"));

    private final String key;
    private final String split;
    private final int maxAnswerTokens;
    private final List<String> categories;
    private final Map<String, Subject> subjects;

    /** @param name the subject's name in the benchmark's language */
    private record Subject(String name, List<String> categories) {}

    ChoiceBenchmark(String key, String split, int maxAnswerTokens, List<String> categories) {
        this.key = key;
        this.split = split;
        this.maxAnswerTokens = maxAnswerTokens;
        this.categories = categories;
        this.subjects = load("/eval/" + key + "-subjects.tsv");
    }

    /** Returns the task's benchmark, or empty if it is not one of these. */
    public static Optional<ChoiceBenchmark> of(EvalTask task) {
        return Arrays.stream(values())
                .filter(benchmark -> benchmark.key.equals(task.key()))
                .findFirst();
    }

    /** The name in folders and results. */
    public String key() {
        return key;
    }

    /** The default split, whose answers are public. */
    public String split() {
        return split;
    }

    /** The maximum number of tokens in an answer. */
    public int maxAnswerTokens() {
        return maxAnswerTokens;
    }

    /** Returns the subject categories that get an aggregate score, in display order. */
    public List<String> categories() {
        return categories;
    }

    /** Returns a subject's categories, or an empty list for an unknown subject. */
    public List<String> categoriesOf(String subject) {
        return subjects.containsKey(subject) ? subjects.get(subject).categories : List.of();
    }

    /** Returns the subject's name for prompts. An unknown subject uses its key with spaces for underscores. */
    public String nameOf(String subject) {
        return subjects.containsKey(subject) ? subjects.get(subject).name : underscoresToSpaces(subject);
    }

    private static String underscoresToSpaces(String subject) {
        return subject.replace('_', ' ');
    }

    /** Whether the split's answers are not public, so that predictions must be submitted for scoring. */
    public boolean hasHiddenAnswers(String splitName) {
        return this == CEVAL && splitName.equals("test");
    }

    /** Names of all subjects. */
    public List<String> subjects() {
        return List.copyOf(subjects.keySet());
    }

    /** Whether a group's score is averaged over questions instead of over subjects. */
    public boolean weightsByQuestion() {
        return this == MMLU;
    }

    /**
     * Builds the user message for a question.
     *
     * @param chainOfThought whether to use the chain-of-thought prompt, which only C-Eval has
     */
    public String question(ChoiceItem item, boolean chainOfThought) {
        return switch (this) {
            case CMMLU -> chinesePrompt(questionWithOptions(item, "\n\n").replace("____", ""));
            case CEVAL -> {
                String questionWithOptions = questionWithOptions(item, "\n\n").replace("____。", "( )");
                yield chainOfThought
                        ? "请一步步思考以下选择题的每个选项，然后再给出最终答案。\n\n 选择题：\n" + questionWithOptions
                        : chinesePrompt(questionWithOptions);
            }
            case MMLU ->
                "The following is a multiple-choice question. Please choose the most suitable one among A, B, C and D as the"
                        + " answer to this question.\n\n" + questionWithOptions(item, "\n");
        };
    }

    private static String chinesePrompt(String questionWithOptions) {
        return "以下是一道单选题:\n" + questionWithOptions + "请给出答案。\n";
    }

    private static String questionWithOptions(ChoiceItem item, String separator) {
        StringBuilder text = new StringBuilder(item.question()).append(separator);
        for (int i = 0; i < item.options().size(); i++) {
            text.append(ChoiceItem.LETTERS.get(i))
                    .append(". ")
                    .append(item.options().get(i))
                    .append('\n');
        }
        return text.toString();
    }

    /** Extracts the chosen letter from a response. */
    public ExtractedAnswer extractAnswer(String response, ChoiceItem item, boolean chainOfThought) {
        return switch (this) {
            case CMMLU -> CmmluAnswer.of(response.replace("\n", ""), item);
            case CEVAL -> CevalAnswer.of(response.replace(question(item, chainOfThought), ""), item, chainOfThought);
            case MMLU -> MmluAnswer.of(response, item);
        };
    }

    /** Loads the subject table. Each line has the key, an optional display name and the categories. */
    private static Map<String, Subject> load(String resource) {
        try (InputStream in = ChoiceBenchmark.class.getResourceAsStream(resource)) {
            if (in == null) {
                throw new IllegalStateException(
                        "resource " + resource + " is missing from this build: rebuild Steelworks");
            }
            Map<String, Subject> subjects = new LinkedHashMap<>();
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                String[] fields = line.split("\t", -1);
                String name = fields.length > 2 ? fields[1] : underscoresToSpaces(fields[0]);
                subjects.put(fields[0], new Subject(name, List.of(fields[fields.length - 1].split(",", -1))));
            }
            return subjects;
        } catch (IOException e) {
            throw new UncheckedIOException("resource " + resource + " cannot be read", e);
        }
    }
}
