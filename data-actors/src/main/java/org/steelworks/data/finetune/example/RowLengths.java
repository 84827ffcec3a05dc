package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The distribution of sequence (row) lengths in a fine-tuning run. Time and memory depend on these
 * lengths rather than on {@code data.sequence_length}. A preference pair counts as one row with the length of its
 * longer sequence.
 */
public final class RowLengths {
    /**
     * The number of examples read from each source. Encoding them takes seconds, and more would barely change the
     * estimate.
     */
    private static final int MAX_EXAMPLES = 20_000;

    /** A histogram from row length in tokens to sampling weight in the data mixture. */
    private final NavigableMap<Integer, Double> weightByLength = new TreeMap<>();

    private final List<Long> sourceRows = new ArrayList<>();
    private final SftTokenCounts sftTokens = new SftTokenCounts();
    private long rows;
    private boolean fullyRead = true;
    private long pairs;
    private long promptTokens;
    private long answerTokens;

    /** The length distributions of the training and validation splits. */
    public record Splits(RowLengths train, RowLengths validation) {}

    /** @param answerTokens the room that a packed row keeps for the sampled answer to a bare prompt */
    private record Size(int tokens, int answerTokens) {}

    /** Thrown to stop reading a source once enough examples have been sampled. */
    private static final class SampleLimitReached extends IOException {
        private static final long serialVersionUID = 1;
    }

    private RowLengths() {}

    /**
     * Estimates the distributions by encoding the first examples of each source, with packing if the run uses it.
     * Writes no files.
     */
    public static Splits sample(RowsRequest request) throws IOException {
        return sample(request, MAX_EXAMPLES);
    }

    static Splits sample(RowsRequest request, int maxExamples) throws IOException {
        Splits splits = new Splits(new RowLengths(), new RowLengths());
        try (Tokenizer tokenizer = Tokenizer.open(request.tokenizer())) {
            ExampleStream stream = ExampleStream.encoding(
                    request, tokenizer, Runtime.getRuntime().availableProcessors());
            for (ExampleFiles source : ExampleFiles.train(request.examples())) {
                read(request, stream, source, request.examples().validationShare(), maxExamples, splits);
            }
            for (ExampleFiles source : ExampleFiles.validation(request.examples())) {
                read(request, stream, source, 1, maxExamples, splits);
            }
        }
        return splits;
    }

    private static void read(
            RowsRequest request,
            ExampleStream stream,
            ExampleFiles files,
            double validationFraction,
            int maxExamples,
            Splits splits)
            throws IOException {
        List<Size> train = new ArrayList<>();
        List<Size> heldOut = new ArrayList<>();
        ExampleTally tally = new ExampleTally();
        double scale = 1;
        try {
            stream.forEach(files, UnaryOperator.identity(), tally, RowsProgress.NONE, (file, outcome) -> {
                if (outcome instanceof RowOutcome.Used example) {
                    if (train.size() + heldOut.size() >= maxExamples) {
                        throw new SampleLimitReached();
                    }
                    boolean isValidation = QuestionHash.isHeldOut(example.questionHash(), validationFraction);
                    for (List<int[]> rows : example.samples()) {
                        int length =
                                rows.stream().mapToInt(row -> row.length).max().orElseThrow();
                        int answerTokens = example.isBarePrompt()
                                ? request.examples().onPolicy().newTokens()
                                : 0;
                        (isValidation ? heldOut : train).add(new Size(length, answerTokens));
                        RowLengths split = isValidation ? splits.validation : splits.train;
                        if (rows.size() == 2) {
                            split.addPair(rows.get(0), rows.get(1));
                        } else {
                            split.sftTokens.add(rows.get(0));
                        }
                    }
                }
            });
        } catch (SampleLimitReached full) {
            // Subtract the row that triggered the limit, which was counted but not sampled.
            scale = (double) files.rows(request.examples(), Long.MAX_VALUE)
                    / (tally.counts().rows() - 1);
            splits.train.fullyRead &= validationFraction == 1;
            splits.validation.fullyRead &= validationFraction == 0;
        }
        if (validationFraction < 1) {
            splits.train.add(rows(request, train), files.source(), scale);
        }
        splits.validation.add(rows(request, heldOut), files.source(), scale);
    }

    private static List<Integer> rows(RowsRequest request, List<Size> examples) {
        if (!request.examples().packed()) {
            return examples.stream().map(Size::tokens).toList();
        }
        RowPacker packer = new RowPacker(request.sequenceLength());
        List<Integer> rows = new ArrayList<>();
        for (Size example : examples) {
            RowPacker.Row full = packer.add(new int[example.tokens()], example.answerTokens(), null);
            if (full != null) {
                rows.add(full.tokens().length);
            }
        }
        packer.flush().forEach(row -> rows.add(row.tokens().length));
        return rows;
    }

    /** @param scale the ratio of the source's total rows to the rows read */
    private void add(List<Integer> lengths, ExamplesSpec.Source source, double scale) {
        double weight = source.hasWeight() ? source.weight() : lengths.size() * scale;
        sourceRows.add(Math.round(lengths.size() * scale));
        rows += lengths.size();
        lengths.forEach(length -> weightByLength.merge(length, weight / lengths.size(), Double::sum));
    }

    private void addPair(int[] chosen, int[] rejected) {
        int promptLength = 0;
        while (promptLength < Math.min(chosen.length, rejected.length)
                && chosen[promptLength] == rejected[promptLength]
                && !MarkedToken.isTarget(chosen[promptLength])) {
            promptLength++;
        }
        pairs++;
        promptTokens += promptLength;
        answerTokens += chosen.length + rejected.length - 2L * promptLength;
    }

    /** Returns the mean prompt length of the preference pairs in tokens, or 0 if there are none. */
    public double meanPromptTokens() {
        return (double) promptTokens / Math.max(1, pairs);
    }

    /** Returns the mean combined length of the chosen and rejected answers in tokens, or 0 if there are no pairs. */
    public double meanAnswerTokens() {
        return (double) answerTokens / Math.max(1, pairs);
    }

    /** The token counts of the examples that are not preference pairs. */
    public SftTokenCounts sftTokens() {
        return sftTokens;
    }

    /** The number of rows of each source, extrapolated if it was only partly read. */
    public List<Long> sourceRows() {
        return List.copyOf(sourceRows);
    }

    /** Whether no row was found. */
    public boolean isEmpty() {
        return rows == 0;
    }

    /** The number of rows, or empty if only some were read. */
    public OptionalLong count() {
        return fullyRead ? OptionalLong.of(rows) : OptionalLong.empty();
    }

    /** Returns the expected maximum length of {@code draws} random rows, or 0 if there are no rows. */
    public double expectedMaxLength(double draws) {
        double total = weightByLength.values().stream()
                .mapToDouble(Double::doubleValue)
                .sum();
        double cumulative = 0;
        double previousCdf = 0;
        double expected = 0;
        for (var entry : weightByLength.entrySet()) {
            cumulative += entry.getValue();
            boolean last = entry.getKey().equals(weightByLength.lastKey());
            double cdf = last ? 1 : StrictMath.pow(cumulative / total, draws);
            expected += entry.getKey() * (cdf - previousCdf);
            previousCdf = cdf;
        }
        return expected;
    }
}
