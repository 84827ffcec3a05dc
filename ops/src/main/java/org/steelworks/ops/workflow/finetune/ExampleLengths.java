package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleCounts;
import org.steelworks.data.finetune.example.ExamplePreview;
import org.steelworks.data.finetune.example.RowsRequest;
import org.steelworks.data.finetune.example.SftTokenCounts;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.run.finetune.TuningExamples;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The token counts of examples, measured without truncation.
 *
 * @param sortedLengths the lengths in ascending order; a preference pair counts its longer side
 * @param meanTargetTokens the mean number of tokens that count in the loss
 * @param sharedPrefix the number of leading tokens that SFT computes once per micro-batch
 * @param firstExample the text of the first example with its loss marked; a preference pair has two
 * @param counts the rows, and the use of their fields with the chat template
 */
record ExampleLengths(
        List<Integer> sortedLengths,
        double meanTargetTokens,
        int sharedPrefix,
        List<String> firstExample,
        ExampleCounts counts) {

    /** @throws IllegalArgumentException if training would refuse the examples */
    static ExampleLengths of(RunSpec.Training run) throws IOException {
        return measure(run, true);
    }

    /** Measures the usable examples, however many others there are. */
    static ExampleLengths ofUsable(RunSpec.Training run) throws IOException {
        return measure(run, false);
    }

    private static ExampleLengths measure(RunSpec.Training run, boolean mustBeTrainable) throws IOException {
        RowsRequest request = TuningExamples.unlimited(run, run.examples());
        List<Integer> lengths = new ArrayList<>();
        IntSummaryStatistics answers = new IntSummaryStatistics();
        List<String> first = new ArrayList<>();
        SftTokenCounts counts = new SftTokenCounts();
        ExamplePreview view = new ExamplePreview(request);
        ExampleCounts rows;
        try (Tokenizer tokenizer = Tokenizer.open(request.tokenizer())) {
            rows = view.forEach(tokenizer, example -> {
                if (first.isEmpty()) {
                    example.rows().forEach(row -> first.add(ExamplePreview.withLossMarkers(tokenizer, row)));
                }
                lengths.add(example.rows().stream()
                        .mapToInt(row -> row.length)
                        .max()
                        .orElseThrow());
                example.rows().forEach(counts::add);
                answers.accept((int) Arrays.stream(example.rows().get(0))
                        .filter(MarkedToken::isTarget)
                        .count());
            });
        }
        if (mustBeTrainable && !view.rejectionReason().isEmpty()) {
            throw new IllegalArgumentException("the examples cannot be trained on: "
                    + InputReport.escapeControlCharacters(
                            lengths.isEmpty() && !view.firstInvalidRow().isEmpty()
                                    ? view.firstInvalidRow()
                                    : view.rejectionReason()));
        }
        Collections.sort(lengths);
        return new ExampleLengths(lengths, answers.getAverage(), counts.sharedPrefix(), first, rows);
    }

    double mean() {
        return sortedLengths.stream().mapToInt(Integer::intValue).average().orElseThrow();
    }
}
