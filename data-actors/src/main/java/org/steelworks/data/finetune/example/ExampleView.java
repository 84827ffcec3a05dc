package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.text.tokens.Tokenizer;

/** A run's examples as the model will see them, without any rows written. */
public final class ExampleView {
    private final RowsRequest request;
    private final ExampleTally tally = new ExampleTally();
    private String firstBad = "";
    private String fatal = "";

    /**
     * A sample. A conversation that was split has several with the same line.
     *
     * @param isTrain whether it is learnt from, not only measured
     * @param line its number in the file
     * @param rows marked tokens: one row, or those of the chosen and the rejected answer
     * @param fields of a prompt, what its reward needs, as JSON; null for others
     */
    public record Shown(boolean isTrain, Path file, long line, List<int[]> rows, String fields) {}

    /** Hears of each example, in the order of the recipe and of the files. */
    @FunctionalInterface
    public interface Viewer {
        void example(Shown example) throws IOException;
    }

    public ExampleView(RowsRequest request) {
        this.request = request;
    }

    /** Reads all files. */
    public ExampleCounts forEach(Tokenizer tokenizer, Viewer viewer) throws IOException {
        ExamplesSpec spec = request.examples();
        ExampleStream stream =
                ExampleStream.encoding(request, tokenizer, Runtime.getRuntime().availableProcessors());
        for (ExampleFiles source : ExampleFiles.train(spec)) {
            read(stream, source, spec.validationShare(), viewer);
        }
        for (ExampleFiles source : ExampleFiles.validation(spec)) {
            read(stream, source, 1, viewer);
        }
        return tally.counts();
    }

    private void read(ExampleStream stream, ExampleFiles files, double heldOut, Viewer viewer) throws IOException {
        stream.forEach(files, tally, (file, outcome) -> {
            if (outcome instanceof Outcome.Used example) {
                boolean isTrain = !QuestionHash.isHeldOut(example.question(), heldOut);
                for (List<int[]> rows : example.samples()) {
                    viewer.example(new Shown(isTrain, file.path(), example.line(), rows, example.fields()));
                }
            } else if (outcome instanceof Outcome.SetAside row) {
                String place = SetAsideFile.place(file, row);
                firstBad = firstBad.isEmpty() ? place : firstBad;
                fatal = fatal.isEmpty() && row.isFatal() ? place : fatal;
            }
        });
    }

    /** The first row that is no example, with what is wrong with it; empty where there is none. */
    public String firstBad() {
        return firstBad;
    }

    /** Why a run would refuse the examples that were read; empty where it would not. */
    public String refusal() {
        if (!fatal.isEmpty()) {
            return fatal;
        }
        ExampleCounts counts = tally.counts();
        String unknown = RefusalRule.unknownColumn(request.examples().fields(), counts.input());
        if (!unknown.isEmpty()) {
            return unknown;
        }
        String problem = new RefusalRule(request.examples().maxBad(), counts, firstBad).problem();
        return problem.isEmpty() && counts.used() == 0 ? "no example is left" : problem;
    }
}
