package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.run.report.HeldOutAnswers;

/**
 * Chooses how a run samples its own answers, from the answers that the models give before it.
 *
 * @param nf4 whether the run will store the model in 4 bits
 */
record SamplingPlanner(DraftReader reader, ModelTrials trials, boolean nf4) {
    /** The length of completions if the starting model is too large to try on this machine. */
    private static final int ASSUMED_NEW_TOKENS = 256;

    private static final String STUDENT_TOKENS = "distill.new_tokens";

    /**
     * @param newTokens the maximum length of an answer
     * @param probeOverrides the typical lengths, which apply only while a step is measured
     */
    record Choice(RecipeDraft draft, int newTokens, List<String> probeOverrides) {}

    /**
     * Chooses GRPO's temperature and completion length from the initial model's own completions. The reference answers
     * may be bare numbers, so their length is no guide.
     */
    Choice forRewards(RecipeDraft draft, int promptTokens, ExampleLengths prompts) throws IOException {
        RunSpec.Training run = trialRun(draft.with("grpo.prompt_tokens", 1).with("grpo.new_tokens", 1));
        int availableTokens = Math.max(1, run.model().spec().maxPositions() - promptTokens);
        if (!trials.canTry(run)) {
            int assumed = Math.min(availableTokens, ASSUMED_NEW_TOKENS);
            log("Sample: up to " + assumed + " tokens, because the model is too large to try on this machine");
            return new Choice(draft.with("grpo.temperature", 1.0).with("grpo.new_tokens", assumed), assumed, List.of());
        }
        HeldOutAnswers initialAnswers = trials.initialAnswers(run);
        double temperature = FinetuneRule.temperature(initialAnswers.confidence());
        if (temperature > 1) {
            log(String.format(
                    Locale.ROOT,
                    "Sample: at temperature %.0f, because the model hardly varies its answers and GRPO learns from differences",
                    temperature));
        }
        IntSummaryStatistics tokens = lengths(Stream.of(initialAnswers));
        int newTokens = Math.min(availableTokens, withMargin(tokens));
        return new Choice(
                draft.with("grpo.temperature", temperature).with("grpo.new_tokens", newTokens),
                newTokens,
                List.of(
                        "grpo.prompt_tokens=" + Math.min(promptTokens, Math.round(prompts.mean())),
                        "grpo.new_tokens=" + Math.min(availableTokens, 1 + Math.round(tokens.getAverage()))));
    }

    /** Chooses the length of the answers that a student samples, from its first answers and those of its teacher. */
    Choice forStudent(RecipeDraft draft, int contextLength, boolean barePrompts) throws IOException {
        RunSpec.Training run = trialRun(draft.with("data.sequence_length", 1));
        int newTokens = ASSUMED_NEW_TOKENS;
        List<String> probeOverrides = List.of();
        if (trials.canTry(run)) {
            IntSummaryStatistics tokens =
                    lengths(Stream.concat(Stream.of(trials.initialAnswers(run)), trials.teacherAnswers(run).stream()));
            newTokens = withMargin(tokens);
            probeOverrides = List.of(STUDENT_TOKENS + "=" + (1 + Math.round(tokens.getAverage())));
        }
        newTokens = (int) reader.userDraft().count(STUDENT_TOKENS).orElse(Math.min(contextLength, newTokens));
        log("Sample: answers of up to " + newTokens + " tokens"
                + (barePrompts ? ", which the teacher judges with the reverse KL" : ""));
        return new Choice(draft.with(STUDENT_TOKENS, newTokens), newTokens, probeOverrides);
    }

    private RunSpec.Training trialRun(RecipeDraft draft) {
        return reader.read(nf4 ? StepCosts.withAdapter(draft, reader.request(), true) : draft)
                .training();
    }

    private static IntSummaryStatistics lengths(Stream<HeldOutAnswers> models) {
        return models.flatMap(answers -> answers.answers().stream())
                .mapToInt(HeldOutAnswers.Answer::tokens)
                .summaryStatistics();
    }

    private static int withMargin(IntSummaryStatistics answerTokens) {
        return Math.max(0, answerTokens.getMax()) * 5 / 4 + 8;
    }

    private void log(String line) {
        reader.console().println(line);
    }
}
