package org.steelworks.ops.cli.recipe;

import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import org.steelworks.ops.run.data.SourceEpochs;

/** Warns if a run has so many epochs that the model memorizes the data. */
public final class MaxEpochsRule {
    /** The largest number of epochs that gives no warning. */
    private static final int MAX_EPOCHS = 4;

    private MaxEpochsRule() {}

    /** Returns a warning for the most repeated dataset, if it exceeds the limit. */
    public static Optional<Advice> advice(long steps, int globalBatch, SourceEpochs epochsBySource) {
        SourceEpochs.Passes mostRepeated = epochsBySource.sources().stream()
                .max(Comparator.comparingDouble(SourceEpochs.Passes::passes))
                .orElseThrow();
        double epochs = mostRepeated.passes();
        if (epochs <= MAX_EPOCHS) {
            return Optional.empty();
        }
        String problem = String.format(
                Locale.ROOT,
                "%,d steps of %,d sequences read %,.1f times the %,d sequences of %s: beyond about %d epochs"
                        + " a model overfits and memorises its training data",
                steps,
                globalBatch,
                epochs,
                mostRepeated.samples(),
                mostRepeated.path(),
                MAX_EPOCHS);
        long suggestedSteps = Math.max(1, (long) (steps * (MAX_EPOCHS / epochs)));
        return Optional.of(new Advice(
                problem, String.format(Locale.ROOT, "Add text, or train for about %d steps", suggestedSteps)));
    }
}
