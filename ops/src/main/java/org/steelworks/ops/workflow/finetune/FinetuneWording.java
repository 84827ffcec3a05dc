package org.steelworks.ops.workflow.finetune;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import org.steelworks.ops.workflow.finetune.FinetuneRule.Choice;
import org.steelworks.ops.workflow.finetune.FinetuneRule.Data;
import org.steelworks.ops.workflow.finetune.FinetuneRule.Method;
import org.steelworks.ops.workflow.finetune.FinetuneRule.MethodReason;
import org.steelworks.ops.workflow.finetune.FinetuneRule.TimeEstimate;

/** Words the choices and the refusals of {@link FinetuneRule} for the user. It decides nothing about the run. */
final class FinetuneWording {
    private static final String FROM_USER = "from your settings";

    private FinetuneWording() {}

    /**
     * Returns the explanations of a choice, one line each.
     *
     * @param userSteps the steps, if the user's settings replace the chosen ones
     * @param userRate the same for the learning rate
     */
    static List<String> reasons(FinetuneRule rule, Choice choice, OptionalLong userSteps, OptionalDouble userRate) {
        Data data = rule.data();
        StepConfig shape = choice.shape();
        double examples = rule.shapes().examples(shape);
        List<String> lines = new ArrayList<>();
        lines.add("Method: " + name(shape, FinetuneDefaults.rank(data.hasEpisodes())) + ", because "
                + because(choice.methodReason()));
        if (shape.upperLayersOnly()) {
            lines.add("Layers: only the upper half is adapted, so that more examples fit into the time");
        }
        lines.add(format(
                "Batch:  about %.0f %s per step, in sequences of up to %,d tokens%s; %s",
                examples,
                Math.round(examples) == 1 ? "example" : "examples",
                shape.length(),
                shape.activationCheckpointing() ? ", with activation checkpointing to fit into memory" : "",
                data.kind().readsPromptsOnly() && shape.microBatch() > 2
                        ? "a GPU answers " + shape.microBatch() + " of them together"
                        : "small batches give a short run more steps"));
        lines.add(format(
                "Rate:   %.1e, %s",
                userRate.orElse(choice.learningRate()),
                userRate.isPresent()
                        ? FROM_USER
                        : format(
                                "for this method and a model of width %,d",
                                rule.model().hiddenSize())));
        long steps = userSteps.orElse(choice.steps());
        String stepsReason = choice.endsEarly()
                ? "the run ends early, because more would memorize the data"
                : "an estimate of what fits into the time";
        double stepSeconds = choice.time().stepSeconds();
        lines.add(format(
                "Steps:  %,d of about %s s, or %.2f epochs; %s",
                steps,
                format(stepSeconds < 0.1 ? "%.2f" : "%.1f", stepSeconds),
                steps * examples / data.examples(),
                userSteps.isPresent() ? FROM_USER : stepsReason));
        long tooLong = data.lengths().stream()
                .filter(length -> length > shape.length())
                .count();
        if (tooLong > 0) {
            int contextLength = rule.model().contextLength();
            lines.add(format(
                    "warning: %.1f %% of the examples are longer than %,d tokens (%s) and are left out: shorten or split"
                            + " them to train on them",
                    100.0 * tooLong / data.lengths().size(),
                    shape.length(),
                    data.lengthQuantile(1) > contextLength
                            ? format("the model's context is %,d", contextLength)
                            : "far more than the others"));
        }
        return lines;
    }

    /** Returns the warnings about the time budget, which do not apply if the user sets the steps. */
    static List<String> timeWarnings(Choice choice) {
        TimeEstimate time = choice.time();
        List<String> warnings = new ArrayList<>();
        if (choice.hasTooFewSteps()) {
            warnings.add(format(
                    "warning: the time allows only %d of the %d steps that a model needs to learn anything. For that,"
                            + " give --minutes %d or more, or use a smaller model",
                    choice.steps(), time.usefulSteps(), time.usefulMinutes()));
        }
        if (choice.exceedsBudget()) {
            warnings.add(format(
                    "warning: downloading, loading and scoring the model take about %.0f s, so the command may take"
                            + " %.1f minutes in all",
                    time.overheadSeconds(), choice.totalSeconds() / 60));
        }
        return warnings;
    }

    static String stepTooSlow(TimeEstimate time) {
        return format(
                "one step takes about %.1f s, which does not fit into the time: give --minutes %d or"
                        + " more, or use a smaller model",
                time.stepSeconds(), time.usefulMinutes());
    }

    static String examplesTooLong(int contextLength, int medianLength) {
        return format(
                "most examples are longer than the model's context of %,d tokens (the median is %,d): shorten or"
                        + " split them, or use a model with a longer context",
                contextLength, medianLength);
    }

    static String heldOutTooLong(int contextLength) {
        return format(
                "every held-out example is longer than the model's context of %,d tokens: give shorter ones with --validation",
                contextLength);
    }

    /** @param leaner a method that would fit */
    static String modelDoesNotFit(Method method, MemoryShortage shortage, Optional<Method> leaner) {
        return outOfMemory(method, "at least " + shortage.sizes(), leaner) + shortage.otherRemedies();
    }

    /** @param leaner a method that would fit */
    static String examplesDoNotFit(Method method, MemoryShortage shortage, Optional<Method> leaner) {
        return outOfMemory(method, shortage.sizes(), leaner) + " or shorter examples" + shortage.otherRemedies();
    }

    private static String outOfMemory(Method method, String sizes, Optional<Method> leaner) {
        return format(
                "%s of this model needs %s: use %sa smaller model",
                method == Method.FULL ? "full training" : method == Method.LORA ? "LoRA training" : "QLoRA training",
                sizes,
                leaner.map(other -> "--" + other.name().toLowerCase(Locale.ROOT) + " or ")
                        .orElse(""));
    }

    private static String name(StepConfig shape, int rank) {
        String lora = "LoRA of rank " + rank;
        return shape.nf4() ? "Q" + lora + ", on weights in 4 bits" : shape.lora() ? lora : "full training";
    }

    private static String because(MethodReason reason) {
        return switch (reason) {
            case REQUESTED -> "you asked for it";
            case MIXTURE_LAYERS -> "LoRA does not support this model's mixture layers";
            case TINY_MODEL -> "the model is too small to gain from LoRA";
            case FULL_TOO_LARGE -> "full training does not fit into memory";
            case LORA_TOO_LARGE -> "neither full training nor LoRA fits into memory";
            case UNTRAINED_TOKENS -> "an adapter cannot train the rows of the model's added tokens";
            case UNTRAINED_CHAT_TOKENS -> "the model's embeddings must learn the turn markers of the chat format";
            case LITTLE_DATA -> "it is faster than full training and learns as much from this amount of data";
            case MUCH_DATA -> "there is more data and time than an adapter can use";
        };
    }

    private static String format(String form, Object... values) {
        return String.format(Locale.ROOT, form, values);
    }
}
