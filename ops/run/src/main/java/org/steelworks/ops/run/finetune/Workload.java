package org.steelworks.ops.run.finetune;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.finetune.example.RowLengths;
import org.steelworks.data.finetune.example.SftTokenCounts;
import org.steelworks.gpu.plan.ThroughputPlan.ComputedFractions;

/**
 * The size of a run's micro-batches, for time and memory estimates.
 *
 * @param steps the number of steps, or 0 if unknown
 * @param length the mean sequence length after padding to the longest in each micro-batch
 * @param maxLength the longest sequence length expected during the run
 * @param validationLength like {@code length}, for validation
 * @param validationBatches the micro-batches per validation; 0 without validation data
 * @param computed the fraction of the padded positions that is computed
 * @param samples the sample count of each fine-tuning source; empty if the examples were not encoded
 * @param sampled the answers that a student samples for its teacher, or null if it samples none
 * @param examples the mean number of separate sequences in a micro-batch. A packed row has several
 * @param arithmetic the run's version, which is that of a new run by default
 */
@RecordBuilder
public record Workload(
        long steps,
        int length,
        int maxLength,
        int validationLength,
        int validationBatches,
        ComputedFractions computed,
        List<Long> samples,
        Sampled sampled,
        double examples,
        Arithmetic arithmetic)
        implements WorkloadBuilder.With {
    /**
     * The answers that one micro-batch samples, if none ends early.
     *
     * @param answers their expected number
     * @param promptTokens the mean length of their prompts
     * @param inValidation whether the validation data has only prompts, so that a validation generates too
     */
    public record Sampled(double answers, int promptTokens, int answerTokens, boolean inValidation) {}

    /** A micro-batch is padded to a multiple of 8 positions, which adds 3.5 on average. */
    private static final double MEAN_PADDING = 3.5;

    /** Every row has {@code data.sequence_length} positions, as in pretraining. */
    public static Workload full(RunSpec.Training run) {
        int length = run.data().sequenceLength();
        return new Workload(
                run.train().steps(),
                length,
                length,
                length,
                run.hasValidationData() ? run.train().validateBatches() : 0,
                run.kind().readsPromptsOnly() ? grpoFractions(run, length) : ComputedFractions.ALL,
                List.of(),
                onPolicy(run)
                        .map(distill ->
                                sampled(run, distill, run.train().microBatch(), length - distill.newTokens(), false))
                        .orElse(null),
                rowsPerMicroBatch(run),
                Arithmetic.NEWEST.forNewRun(run));
    }

    private static double rowsPerMicroBatch(RunSpec.Training run) {
        return (double) run.train().microBatch() * run.traits().sequencesPerSample();
    }

    /**
     * Estimates the workload from a sample of an SFT or DPO run's examples. Returns {@link #full} for other runs and
     * for unreadable examples. Blocks on disk I/O.
     */
    public static Workload of(RunSpec.Training run) {
        if (!run.kind().readsAnswers()) {
            return full(run);
        }
        try {
            RowLengths.Splits rows = RowLengths.sample(TuningExamples.request(run));
            return rows.train().isEmpty() ? full(run) : of(run, rows.train(), rows.validation());
        } catch (IOException e) {
            // the files may be on another machine; the run itself reports what is wrong with them
            return full(run);
        }
    }

    private static Workload of(RunSpec.Training run, RowLengths rows, RowLengths validation) {
        TrainSpec train = run.train();
        long steps = steps(run, rows);
        double samplesSeen = (double) steps * train.globalBatch();
        boolean seesAllRows = steps == 0 || samplesSeen >= rows.count().orElse(Long.MAX_VALUE);
        int length = paddedLength(run, rows, train.microBatch());
        int maxLength = paddedLength(run, rows, seesAllRows ? Double.POSITIVE_INFINITY : samplesSeen);
        int validationLength = paddedLength(run, validation, train.microBatch());
        long validationRows = validation.count().orElse(Integer.MAX_VALUE);
        int validationBatches =
                (int) Math.min(train.validateBatches(), (validationRows + train.microBatch() - 1) / train.microBatch());
        ComputedFractions computed = run.kind().hasPairs()
                ? sharedPromptFractions(run, length, rows.meanPromptTokens(), rows.meanAnswerTokens())
                : sftFractions(run, length, rows);
        double examplesPerRow = run.examples().packed()
                ? rows.expectedMaxLength(1) / rows.sftTokens().meanTokens()
                : 1;
        Workload given = new Workload(
                steps,
                length,
                maxLength,
                validationLength,
                validationBatches,
                computed,
                rows.sourceRows(),
                null,
                rowsPerMicroBatch(run) * examplesPerRow,
                Arithmetic.NEWEST.forNewRun(run));
        return onPolicy(run)
                .map(distill -> given.withSampledAnswers(run, distill, rows, validation))
                .orElse(given);
    }

    private static Optional<DistillSpec> onPolicy(RunSpec.Training run) {
        return run.train().distill().filter(DistillSpec::samplesAnswers);
    }

    private static Sampled sampled(
            RunSpec.Training run, DistillSpec distill, double examples, int promptTokens, boolean inValidation) {
        int prompt = Math.max(1, promptTokens);
        int room = Math.max(1, run.data().sequenceLength() - prompt);
        return new Sampled(distill.onPolicy() * examples, prompt, Math.min(room, distill.newTokens()), inValidation);
    }

    /** Replaces a share of the given answers with sampled ones of the maximum length. */
    private Workload withSampledAnswers(
            RunSpec.Training run, DistillSpec distill, RowLengths rows, RowLengths validation) {
        SftTokenCounts counts = rows.sftTokens();
        int microBatch = run.train().microBatch();
        Sampled answers = sampled(
                run,
                distill,
                examples,
                (int) Math.round(counts.meanTokens() - counts.meanTargets()),
                !validation.isEmpty() && validation.sftTokens().meanTargets() == 0);
        int limit = run.data().sequenceLength();
        int grownLength = (int) Math.min(limit, (long) length + answers.answerTokens());
        double givenPositions = (1 - distill.onPolicy()) * microBatch * length;
        double answerPositions = answers.answers() * answers.answerTokens();
        double promptPositions = answers.answers() * answers.promptTokens();
        double positions = (double) microBatch * grownLength;
        return new Workload(
                steps,
                grownLength,
                // Packed examples outgrow their rows, and are computed in passes of the micro-batch's full size.
                run.examples().packed() ? limit : (int) Math.min(limit, (long) maxLength + distill.newTokens()),
                validationLength,
                validationBatches,
                new ComputedFractions(
                        (computed.layers() * givenPositions + promptPositions + answerPositions) / positions,
                        (computed.head() * givenPositions + answerPositions) / positions),
                samples,
                answers,
                examples,
                arithmetic);
    }

    private static long steps(RunSpec.Training run, RowLengths rows) {
        if (!run.data().train().isEmpty()) {
            return run.train().steps();
        }
        long examples = rows.sourceRows().stream().mapToLong(Long::longValue).sum();
        return TuningRun.steps(run.train(), run.examples(), examples);
    }

    private static ComputedFractions grpoFractions(RunSpec.Training run, int length) {
        ObjectiveSpec.Grpo grpo = run.objective().grpo();
        return sharedPromptFractions(run, length, grpo.promptTokens(), (double) grpo.completions() * grpo.newTokens());
    }

    private static ComputedFractions sftFractions(RunSpec.Training run, int length, RowLengths rows) {
        double batchPositions = (double) run.train().microBatch() * length;
        double tokens = run.train().microBatch() * rows.expectedMaxLength(1);
        boolean sharesPrefix = !run.model().spec().feedForward().mixesPositions();
        return new ComputedFractions(
                sharesPrefix ? rows.sftTokens().layerPositions(tokens) / batchPositions : 1,
                rows.sftTokens().headPositions(tokens) / batchPositions);
    }

    /** The computed fractions of a group or pair, given its prompt length and the total length of its completions. */
    private static ComputedFractions sharedPromptFractions(
            RunSpec.Training run, int length, double promptTokens, double completionTokens) {
        double samplePositions = (double) run.objective().sequencesPerSample() * length;
        boolean sharesPrompt = !run.model().spec().feedForward().mixesPositions();
        return new ComputedFractions(
                sharesPrompt ? (promptTokens + completionTokens) / samplePositions : 1,
                completionTokens / samplePositions);
    }

    /** The expected length of the longest of {@code draws} random rows, after padding. */
    private static int paddedLength(RunSpec.Training run, RowLengths rows, double draws) {
        return (int) Math.min(run.data().sequenceLength(), Math.round(rows.expectedMaxLength(draws) + MEAN_PADDING));
    }
}
