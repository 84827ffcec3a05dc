package org.steelworks.core.spec;

import java.util.List;
import java.util.stream.Stream;

/**
 * Which model an evaluation scores, and on what.
 *
 * @param model Hugging Face folder, checkpoint or run's folder
 * @param tokenizer folder of the tokenizer, or null for the one with the model
 * @param tasks in order, each one of {@link #TASKS}
 * @param data folder of their data
 * @param limit samples of each task or subject, from the first on; 0 for all
 * @param fewShot worked examples in a prompt
 * @param chat whether exams that can be asked by letters are asked in a chat
 * @param reasoned whether the model is asked to think before it answers, where the exam knows that
 * @param partial whether subjects may be missing
 * @param letters whether exams that are asked in a chat are asked by letters
 * @param style whose questions, one of {@link #STYLES}
 * @param split part of the exams' data, one of {@link #SPLITS}
 * @param reward scores the task {@code examples}, one of {@link #REWARDS}
 * @param checkpoints which of a run, one of {@link #CHECKPOINTS}
 * @param device what computes the model
 * @param precision of its matrix products
 */
public record EvaluationSpec(
        String model,
        String tokenizer,
        List<String> tasks,
        String data,
        long limit,
        int fewShot,
        boolean chat,
        boolean reasoned,
        boolean partial,
        boolean letters,
        String style,
        String split,
        String reward,
        String checkpoints,
        TrainSpec.Device device,
        TrainSpec.Precision precision) {
    /** The part of an exam that is usually asked. */
    public static final String USUAL = "usual";

    /** Whose questions there are. */
    public static final List<String> STYLES = List.of("original", "lm-eval");
    /** Parts of an exam's data; which one is usual is the exam's affair. */
    public static final List<String> SPLITS = List.of(USUAL, "dev", "val", "test");

    /** All checkpoints of a run, as they appear. */
    public static final String ALL = "all";
    /** Which checkpoints of a run there are to choose. */
    public static final List<String> CHECKPOINTS = List.of("newest", ALL);

    /** Tasks that there are. */
    public static final List<String> TASKS = List.of(
            "cmmlu",
            "ceval",
            "mmlu",
            "gsm8k",
            "humaneval",
            "ppl",
            "hellaswag",
            "arc_easy",
            "arc_challenge",
            "piqa",
            "winogrande",
            "openbookqa",
            "bpb",
            "examples");

    /** The reward that compares an answer with its reference. */
    public static final String EXACT = "exact";

    /** Exact match, and the built-in rewards of GRPO. */
    public static final List<String> REWARDS = Stream.concat(Stream.of(EXACT), ObjectiveSpec.Grpo.REWARDS.stream())
            .distinct()
            .toList();

    public EvaluationSpec {
        tasks = List.copyOf(tasks);
    }
}
