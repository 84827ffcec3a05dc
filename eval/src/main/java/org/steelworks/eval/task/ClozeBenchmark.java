package org.steelworks.eval.task;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.steelworks.data.order.PythonRandom;
import org.steelworks.text.PythonText;

/** The benchmarks that compare the log-likelihoods of whole options, with the prompts and splits of lm-eval 0.4.13. */
public enum ClozeBenchmark {
    HELLASWAG(EvalTask.HELLASWAG, "val"),
    ARC_EASY(EvalTask.ARC_EASY, "test"),
    ARC_CHALLENGE(EvalTask.ARC_CHALLENGE, "test"),
    PIQA(EvalTask.PIQA, "val"),
    WINOGRANDE(EvalTask.WINOGRANDE, "val"),
    OPENBOOKQA(EvalTask.OPENBOOKQA, "test");

    /** The split of the few-shot examples. */
    public static final String TRAIN = "train";

    private static final int FEW_SHOT_SEED = 1234;
    private static final Pattern BRACKETS = Pattern.compile("\\[[^]\\n]*+]");

    private final EvalTask task;
    private final String split;

    ClozeBenchmark(EvalTask task, String split) {
        this.task = task;
        this.split = split;
    }

    public static Optional<ClozeBenchmark> of(EvalTask task) {
        return Arrays.stream(values())
                .filter(benchmark -> benchmark.task == task)
                .findFirst();
    }

    public String key() {
        return task.key();
    }

    /** The split that is scored by default. */
    public String split() {
        return split;
    }

    public List<String> metrics() {
        return this == WINOGRANDE ? List.of("acc") : List.of("acc", "acc_norm");
    }

    /** A question of ARC, PIQA or OpenBookQA. */
    public ClozeQuestion question(String stem, List<String> options, int gold) {
        return new ClozeQuestion(this == OPENBOOKQA ? stem : "Question: " + stem + "\nAnswer:", options, null, gold);
    }

    /** A question of HellaSwag. */
    public static ClozeQuestion hellaSwagQuestion(
            String activity, String contextA, String contextB, List<String> endings, int gold) {
        return new ClozeQuestion(
                withoutMarkup(activity + ": " + contextA + " " + capitalized(contextB)),
                endings.stream().map(ClozeBenchmark::withoutMarkup).toList(),
                null,
                gold);
    }

    /** Builds a WinoGrande question. An underscore marks the blank in the sentence. */
    public static ClozeQuestion winoGrandeQuestion(String sentence, List<String> options, int gold) {
        int blankIndex = sentence.indexOf('_');
        return new ClozeQuestion(
                sentence.substring(0, blankIndex), options, PythonText.strip(sentence.substring(blankIndex + 1)), gold);
    }

    /** Removes WikiHow's marks, such as {@code [header]}, from a text of HellaSwag. */
    public static String withoutMarkup(String text) {
        return BRACKETS.matcher(PythonText.strip(text).replace(" [title]", ". "))
                .replaceAll("")
                .replace("  ", " ");
    }

    private static String capitalized(String text) {
        return text.isEmpty()
                ? text
                : Character.toString(Character.toTitleCase(text.codePointAt(0)))
                        + PythonText.lower(text.substring(text.offsetByCodePoints(0, 1)));
    }

    /**
     * Samples the few-shot examples of each question, matching lm-eval with its default seed.
     *
     * @param pool the candidates. If {@code count} is positive, there must be more than {@code count} distinct ones.
     */
    public List<List<ClozeQuestion>> fewShotExamples(
            List<ClozeQuestion> questions, List<ClozeQuestion> pool, int count) {
        PythonRandom random = new PythonRandom(FEW_SHOT_SEED);
        // Without a test split, lm-eval draws a spare example in case one is the question itself.
        boolean sampleOneExtra = !split.equals("test");
        List<List<ClozeQuestion>> result = new ArrayList<>();
        for (ClozeQuestion question : questions) {
            List<ClozeQuestion> sampled = count == 0
                    ? List.of()
                    : Arrays.stream(random.sample(pool.size(), sampleOneExtra ? count + 1 : count))
                            .mapToObj(pool::get)
                            .filter(example -> !sampleOneExtra || !example.equals(question))
                            .limit(count)
                            .toList();
            if (sampled.size() < count) {
                List<ClozeQuestion> others = pool.stream()
                        .filter(candidate -> !candidate.equals(question))
                        .toList();
                sampled = Arrays.stream(random.sample(others.size(), count))
                        .mapToObj(others::get)
                        .toList();
            }
            result.add(sampled);
        }
        return result;
    }
}
