package org.steelworks.eval.run;

import java.util.Optional;
import org.steelworks.core.spec.Thinking;
import org.steelworks.eval.source.ChoiceDataset;
import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.LetterTask;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.reward.ExactMatch;
import org.steelworks.eval.task.reward.ExampleReward;

/**
 * The prompting options of an evaluation.
 *
 * @param chat whether to evaluate CMMLU in chat mode, which is the default for the other benchmarks
 * @param scoreByLetterLikelihood whether to evaluate C-Eval by letter likelihood, which is the default for CMMLU
 * @param chainOfThought whether to use a chain-of-thought prompt if the benchmark has one
 * @param allowMissingSubjects whether subjects may be missing
 * @param style the prompt style. The lm-eval style always scores letter likelihoods.
 * @param split the split to evaluate, or empty for the default
 * @param reward scores the answers to user-supplied examples. Its creator must close it.
 * @param thinking the thinking mode of all chat prompts
 * @param examples how user-supplied examples are read and answered
 */
public record PromptOptions(
        boolean chat,
        boolean scoreByLetterLikelihood,
        boolean chainOfThought,
        boolean allowMissingSubjects,
        Style style,
        String split,
        ExampleReward reward,
        Thinking thinking,
        ExampleOptions examples) {
    /** The defaults: CMMLU by letter likelihood, no chain of thought, all subjects. */
    public static final PromptOptions DEFAULT = new PromptOptions(false, false, false);

    public PromptOptions {
        if (chat && scoreByLetterLikelihood) {
            throw new IllegalArgumentException(
                    "a benchmark is evaluated either in a chat or by letter probabilities: choose one");
        }
        if (style == Style.LM_EVAL && (chat || chainOfThought)) {
            throw new IllegalArgumentException(
                    "the lm-eval style scores letter probabilities and supports neither chat nor"
                            + " reasoning: use the style " + Style.ORIGINAL.key());
        }
    }

    /** Creates options that score user-supplied examples by exact match. */
    public PromptOptions(
            boolean chat,
            boolean scoreByLetterLikelihood,
            boolean chainOfThought,
            boolean allowMissingSubjects,
            Style style,
            String split) {
        this(
                chat,
                scoreByLetterLikelihood,
                chainOfThought,
                allowMissingSubjects,
                style,
                split,
                new ExactMatch(),
                Thinking.AUTO,
                ExampleOptions.DEFAULT);
    }

    /** Creates options with Steel-LLM's prompt style and the default split. */
    public PromptOptions(boolean chat, boolean chainOfThought, boolean allowMissingSubjects) {
        this(chat, false, chainOfThought, allowMissingSubjects, Style.ORIGINAL, "");
    }

    /** Returns the benchmark's letter-likelihood task, or empty if it is evaluated in chat mode. */
    Optional<LetterTask> letterTask(ChoiceBenchmark benchmark) {
        if (style == Style.ORIGINAL && !scoreByLetterLikelihood && (chat || benchmark != ChoiceBenchmark.CMMLU)) {
            return Optional.empty();
        }
        return Optional.of(LetterTask.of(benchmark, style)
                .orElseThrow(() -> new IllegalArgumentException(
                        benchmark.key() + " is scored by letter probabilities in the style " + Style.LM_EVAL.key()
                                + " only, otherwise in a chat")));
    }

    /** Returns the data that the benchmark's folder must contain. */
    ChoiceDataset.Requirements requirements(ChoiceBenchmark benchmark, int fewShot) {
        String splitName = split.isEmpty() ? benchmark.split() : split;
        boolean usesLetterLikelihood = letterTask(benchmark).isPresent();
        // CMMLU's default mode accepts missing subjects, for compatibility
        boolean lenient = benchmark == ChoiceBenchmark.CMMLU && usesLetterLikelihood && style == Style.ORIGINAL;
        return new ChoiceDataset.Requirements(
                splitName, usesLetterLikelihood ? fewShot : 0, allowMissingSubjects || lenient);
    }
}
