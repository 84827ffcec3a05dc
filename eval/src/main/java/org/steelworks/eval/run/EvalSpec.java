package org.steelworks.eval.run;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.reward.ExactMatch;

/**
 * The settings of an evaluation.
 *
 * @param model a Hugging Face folder, a checkpoint or a run's folder
 * @param tokenizer the tokenizer's folder, or null to use the tokenizer stored with the model
 * @param tasks the tasks, in evaluation order
 * @param data the data folder. Each task reads the subfolder with its name, or else the folder itself.
 * @param out the results folder
 * @param limit the number of samples to take from the start of each task or subject, or {@link #ALL}
 * @param fewShot the number of few-shot examples per prompt
 * @param promptMappers the preprocessing operators to apply to each prompt before tokenization, so that prompts match
 *     the training text. They run in order with default parameters. Null selects the operators listed with the data.
 * @param device the device to run on
 * @param promptOptions the prompting options
 * @param base a replacement for an adapter's base model, or null
 */
@RecordBuilder
public record EvalSpec(
        Path model,
        Path tokenizer,
        List<EvalTask> tasks,
        Path data,
        Path out,
        long limit,
        int fewShot,
        List<String> promptMappers,
        ModelDevice device,
        PromptOptions promptOptions,
        Path base)
        implements EvalSpecBuilder.With {
    /** No limit. */
    public static final long ALL = Long.MAX_VALUE;

    public EvalSpec {
        tasks = List.copyOf(tasks);
        promptMappers = promptMappers == null ? null : List.copyOf(promptMappers);
        if (tasks.isEmpty() || tasks.stream().distinct().count() < tasks.size()) {
            throw new IllegalArgumentException("name at least one task, and each once: " + tasks);
        }
        if (limit < 1 || fewShot < 0) {
            throw new IllegalArgumentException(
                    "limit " + limit + " must be at least 1, few-shot " + fewShot + " must not be negative");
        }
        for (EvalTask task : tasks) {
            if (promptOptions.style() == Style.LM_EVAL && (task == EvalTask.GSM8K || task == EvalTask.HUMANEVAL)) {
                throw new IllegalArgumentException("the lm-eval style is not available for " + task.key()
                        + ": evaluate it separately, in the style " + Style.ORIGINAL.key());
            }
            ChoiceBenchmark.of(task).ifPresent(promptOptions::letterTask);
        }
        if (!(promptOptions.reward() instanceof ExactMatch) && !tasks.contains(EvalTask.EXAMPLES)) {
            throw new IllegalArgumentException(
                    "a reward scores only the task examples: add that task, or leave out the reward");
        }
        if (!promptOptions.examples().equals(ExampleOptions.DEFAULT) && !tasks.contains(EvalTask.EXAMPLES)) {
            throw new IllegalArgumentException(
                    "--prompt, --answer and --classes apply only to the task examples: add that task, or omit them");
        }
        if (promptOptions.examples().classes() && !(promptOptions.reward() instanceof ExactMatch)) {
            throw new IllegalArgumentException("--classes scores exact matches: omit --reward or --classes");
        }
    }

    /** Creates a spec without a base model override. */
    public EvalSpec(
            Path model,
            Path tokenizer,
            List<EvalTask> tasks,
            Path data,
            Path out,
            long limit,
            int fewShot,
            List<String> promptMappers,
            ModelDevice device,
            PromptOptions promptOptions) {
        this(model, tokenizer, tasks, data, out, limit, fewShot, promptMappers, device, promptOptions, null);
    }

    /**
     * Creates a default spec: all samples, zero-shot, the data's prompt mappers, one CPU thread and the model's
     * tokenizer.
     */
    public static EvalSpec of(Path model, List<EvalTask> tasks, Path data, Path out) {
        return new EvalSpec(model, null, tasks, data, out, ALL, 0, null, ModelDevice.cpu(1), PromptOptions.DEFAULT);
    }

    /** Folder of a task's data. */
    public Path data(EvalTask task) {
        Path taskFolder = data.resolve(task.key());
        return Files.isDirectory(taskFolder) ? taskFolder : data;
    }
}
