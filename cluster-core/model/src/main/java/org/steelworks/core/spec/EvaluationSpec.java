package org.steelworks.core.spec;

import java.util.List;
import java.util.stream.Stream;

/**
 * The settings of an evaluation job.
 *
 * @param model a Hugging Face folder, checkpoint or run folder
 * @param tokenizer the tokenizer folder, or null for the model's tokenizer
 * @param tasks the {@link #TASKS} to run, in order
 * @param data the folder with the tasks' data
 * @param limit evaluates only the first N samples of each task or subject; 0 for all
 * @param fewShot the number of few-shot examples in a prompt
 * @param chat whether to use chat prompts for benchmarks that can be scored by answer letter
 * @param reasoned whether to use chain-of-thought prompts if the benchmark supports them
 * @param partial whether subjects may be missing
 * @param letters whether to score by answer letter on benchmarks that default to chat prompts
 * @param style the prompt style, one of {@link #STYLES}
 * @param split the data split, one of {@link #SPLITS}
 * @param reward the reward that scores the task {@code examples}, one of {@link #REWARDS}
 * @param checkpoints which checkpoints of a run to evaluate, one of {@link #CHECKPOINTS}
 * @param device the device that runs the model
 * @param precision the precision of matrix multiplications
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
    /** Selects a benchmark's default split. */
    public static final String DEFAULT_SPLIT = "usual";

    /** The prompt styles. */
    public static final List<String> STYLES = List.of("original", "lm-eval");
    /** The data splits. Each benchmark defines its own default. */
    public static final List<String> SPLITS = List.of(DEFAULT_SPLIT, "dev", "val", "test");

    /** Evaluates every checkpoint of a run as it is published. */
    public static final String ALL = "all";
    /** The options for selecting a run's checkpoints. */
    public static final List<String> CHECKPOINTS = List.of("newest", ALL);

    /** The supported tasks. */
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
