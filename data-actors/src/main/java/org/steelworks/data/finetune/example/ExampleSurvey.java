package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.read.record.RawLine;

/**
 * A time-limited scan of a recipe's files and fields. It needs no model or tokenizer.
 *
 * @param rows the number of rows read
 * @param complete false if reading stopped early, so the counts cover only the first rows
 * @param invalid the number of invalid rows
 * @param problem the first invalid row or read error, or empty
 */
public record ExampleSurvey(InputReport input, long rows, boolean complete, long invalid, String problem) {
    /** The minimum number of rows read from each path, even after the time limit. */
    private static final int MIN_ROWS = 256;

    /** Thrown to stop reading a source when its time budget expires. */
    private static final class DeadlineExceeded extends IOException {
        private static final long serialVersionUID = 1;
    }

    /**
     * Reads rows until the time is used up. Each path of the recipe gets an equal share of it.
     *
     * @param onOpen receives each file before it is read
     */
    public static ExampleSurvey of(
            ExamplesSpec spec, RunKind kind, AnswerKeyRule answerRule, Duration timeBudget, Consumer<Path> onOpen) {
        RowReader reader = new RowReader(spec, kind, answerRule);
        ExampleStream stream = new ExampleStream(spec, learn -> line -> outcome(reader, line), 1);
        ExampleTally tally = new ExampleTally();
        StringBuilder problem = new StringBuilder();
        boolean complete = true;
        try {
            List<ExampleFiles> sources = new ArrayList<>(ExampleFiles.train(spec));
            int trainSources = sources.size();
            sources.addAll(ExampleFiles.validation(spec));
            ValidationOverlap overlap = new ValidationOverlap(spec);
            for (int i = 0; i < sources.size(); i++) {
                UnaryOperator<RowOutcome> screen = i < trainSources
                        ? overlap::ofTraining
                        : overlap.ofValidation(sources.get(i).source());
                complete &= read(
                        stream, sources.get(i), tally, timeBudget.dividedBy(sources.size()), problem, onOpen, screen);
            }
            overlap.warnings().forEach(tally::warn);
        } catch (IOException e) {
            return new ExampleSurvey(tally.counts().input(), tally.counts().rows(), false, 0, e.getMessage());
        }
        ExampleCounts counts = tally.counts();
        return new ExampleSurvey(counts.input(), counts.rows(), complete, counts.invalidCount(), problem.toString());
    }

    /** Returns false if the time budget expired before all rows were read. */
    private static boolean read(
            ExampleStream stream,
            ExampleFiles files,
            ExampleTally tally,
            Duration timeBudget,
            StringBuilder problem,
            Consumer<Path> onOpen,
            UnaryOperator<RowOutcome> screen)
            throws IOException {
        long deadlineNs = System.nanoTime() + timeBudget.toNanos();
        AtomicLong rows = new AtomicLong();
        try {
            files.notes().forEach(tally::note);
            for (Path path : files.paths()) {
                onOpen.accept(path);
                stream.forEach(
                        new ExampleFiles(files.source(), List.of(path), List.of()),
                        screen,
                        tally,
                        RowsProgress.NONE,
                        (file, outcome) -> {
                            if (outcome instanceof RowOutcome.Invalid row && problem.isEmpty()) {
                                problem.append(InvalidRowsFile.describe(file, row));
                            }
                            if (rows.incrementAndGet() >= MIN_ROWS && System.nanoTime() - deadlineNs > 0) {
                                throw new DeadlineExceeded();
                            }
                        });
            }
            return true;
        } catch (DeadlineExceeded e) {
            return false;
        }
    }

    private static RowOutcome outcome(RowReader reader, RawLine line) {
        return reader.read(line, (example, row) -> RowOutcome.Used.withoutTokens(line.number(), example, row));
    }
}
