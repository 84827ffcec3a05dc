package org.steelworks.eval.run;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.task.ChoiceExam;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.reward.ExactMatch;

/**
 * What to evaluate, and how.
 *
 * @param model Hugging Face folder, checkpoint or run's folder
 * @param tokenizer folder of the tokenizer, or null for the one that lies with the model
 * @param tasks in order
 * @param data folder of the data: a task's lie in its sub-folder of the task's name, or in the folder itself
 * @param out folder for the results
 * @param limit samples of each task or subject, from the first on; {@link #ALL} takes all
 * @param fewShot worked examples in a prompt
 * @param promptMappers names of cleaning operators that rewrite a prompt before it becomes tokens, as they rewrote the
 *     text that the model was trained on; with their default parameters, in order; or null for those that the data name
 * @param device what it computes on
 * @param asking how exams are asked
 * @param base replaces the base model of an adapter, or null
 */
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
        PromptOptions asking,
        Path base) {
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
            if (asking.style() == Style.LM_EVAL && (task == EvalTask.GSM8K || task == EvalTask.HUMANEVAL)) {
                throw new IllegalArgumentException("the lm-eval style is not available for " + task.key()
                        + ": evaluate it separately, in the style " + Style.ORIGINAL.key());
            }
            ChoiceExam.of(task).ifPresent(asking::byLetters);
        }
        if (!(asking.reward() instanceof ExactMatch) && !tasks.contains(EvalTask.EXAMPLES)) {
            throw new IllegalArgumentException(
                    "a reward scores only the task examples: add that task, or leave out the reward");
        }
    }

    /** With the base model that an adapter names. */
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
            PromptOptions asking) {
        this(model, tokenizer, tasks, data, out, limit, fewShot, promptMappers, device, asking, null);
    }

    /** All samples, no examples, prompts as the data want them, one thread of the processor, the model's own tokenizer. */
    public static EvalSpec of(Path model, List<EvalTask> tasks, Path data, Path out) {
        return new EvalSpec(model, null, tasks, data, out, ALL, 0, null, ModelDevice.cpu(1), PromptOptions.USUAL);
    }

    /** Folder of a task's data. */
    public Path data(EvalTask task) {
        Path own = data.resolve(task.key());
        return Files.isDirectory(own) ? own : data;
    }

    public EvalSpec withModel(Path other) {
        return new EvalSpec(other, tokenizer, tasks, data, out, limit, fewShot, promptMappers, device, asking, base);
    }

    public EvalSpec withLimit(long samples) {
        return new EvalSpec(model, tokenizer, tasks, data, out, samples, fewShot, promptMappers, device, asking, base);
    }

    public EvalSpec withFewShot(int examples) {
        return new EvalSpec(model, tokenizer, tasks, data, out, limit, examples, promptMappers, device, asking, base);
    }

    public EvalSpec withAsking(PromptOptions other) {
        return new EvalSpec(model, tokenizer, tasks, data, out, limit, fewShot, promptMappers, device, other, base);
    }

    public EvalSpec withPromptMappers(List<String> names) {
        return new EvalSpec(model, tokenizer, tasks, data, out, limit, fewShot, names, device, asking, base);
    }
}
