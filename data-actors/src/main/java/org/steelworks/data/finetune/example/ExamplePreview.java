package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.text.tokens.Tokenizer;

/** Previews a run's examples as the model will see them, without writing any files. */
public final class ExamplePreview {
    private final RowsRequest request;
    private final ExampleTally tally = new ExampleTally();
    private String firstInvalidRow = "";
    private String fatalError = "";

    /**
     * An encoded sample. A split conversation gives several samples with the same line number.
     *
     * @param isTrain true for training, false for validation
     * @param line the row's number in the file
     * @param rows the tokens with their loss mask: one row, or the chosen and the rejected row
     * @param fields a prompt's reward inputs as JSON, or null for other examples
     */
    public record Sample(boolean isTrain, Path file, long line, List<int[]> rows, String fields) {}

    /** Receives each example, in recipe and file order. */
    @FunctionalInterface
    public interface Viewer {
        void example(Sample example) throws IOException;
    }

    public ExamplePreview(RowsRequest request) {
        this.request = request;
    }

    /** Reads all files. */
    public ExampleCounts forEach(Tokenizer tokenizer, Viewer viewer) throws IOException {
        ExamplesSpec spec = request.examples();
        ExampleStream stream =
                ExampleStream.encoding(request, tokenizer, Runtime.getRuntime().availableProcessors());
        List<ExampleFiles> validation = ExampleFiles.validation(spec);
        ValidationOverlap overlap = new ValidationOverlap(spec);
        for (ExampleFiles source : ExampleFiles.train(spec)) {
            read(stream, source, spec.validationShare(), overlap::ofTraining, viewer);
        }
        for (ExampleFiles source : validation) {
            read(stream, source, 1, overlap.ofValidation(source.source()), viewer);
        }
        overlap.warnings().forEach(tally::warn);
        fatalError = fatalError.isEmpty() ? overlap.rejectionReason() : fatalError;
        return tally.counts();
    }

    private void read(
            ExampleStream stream,
            ExampleFiles files,
            double validationFraction,
            UnaryOperator<RowOutcome> screen,
            Viewer viewer)
            throws IOException {
        stream.forEach(files, screen, tally, RowsProgress.NONE, (file, outcome) -> {
            if (outcome instanceof RowOutcome.Used example) {
                boolean isTrain = !QuestionHash.isHeldOut(example.questionHash(), validationFraction);
                for (List<int[]> rows : example.samples()) {
                    viewer.example(new Sample(isTrain, file.path(), example.line(), rows, example.rewardInputs()));
                }
            } else if (outcome instanceof RowOutcome.Invalid row) {
                String description = InvalidRowsFile.describe(file, row);
                firstInvalidRow = firstInvalidRow.isEmpty() ? description : firstInvalidRow;
                fatalError = fatalError.isEmpty() && row.isFatal() ? description : fatalError;
            }
        });
    }

    /** Describes the first invalid row, or returns an empty string if there is none. */
    public String firstInvalidRow() {
        return firstInvalidRow;
    }

    /** Returns why a run would reject the examples read so far, or an empty string if it would accept them. */
    public String rejectionReason() {
        if (!fatalError.isEmpty()) {
            return fatalError;
        }
        ExampleCounts counts = tally.counts();
        String unknownColumnError =
                DatasetRejectionRule.unknownColumnError(request.examples().fields(), counts.input());
        if (!unknownColumnError.isEmpty()) {
            return unknownColumnError;
        }
        String problem =
                new DatasetRejectionRule(request.examples().maxBad(), counts, firstInvalidRow).rejectionReason();
        return problem.isEmpty() && counts.used() == 0 ? "no example is left" : problem;
    }

    /** Decodes each span of target or masked tokens as a whole, because one character may take several tokens. */
    public static String withLossMarkers(Tokenizer tokenizer, int[] row) {
        StringBuilder decoded = new StringBuilder();
        for (int from = 0; from < row.length; ) {
            boolean isTarget = MarkedToken.isTarget(row[from]);
            int to = from;
            while (to < row.length && MarkedToken.isTarget(row[to]) == isTarget) {
                to++;
            }
            int[] ids = Arrays.stream(row, from, to).map(MarkedToken::id).toArray();
            String piece = tokenizer.decode(ids, false);
            decoded.append(isTarget ? "«" + piece + "»" : piece);
            from = to;
        }
        return decoded.toString();
    }
}
