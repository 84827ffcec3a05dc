package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.steelworks.core.spec.ExamplesSpec;

/**
 * Leaves out the validation rows whose question is also trained on. It must see all training rows first, and keeps eight
 * bytes for each. Not thread-safe.
 */
final class ValidationOverlap {
    private final LongStream.Builder trained = LongStream.builder();
    private final ExamplesSpec spec;
    private boolean scoresTrainingPath;
    private long[] sorted;
    private long validated;
    private long shared;

    ValidationOverlap(ExamplesSpec spec) {
        this.spec = spec;
    }

    RowOutcome ofTraining(RowOutcome outcome) {
        if (!spec.validation().isEmpty() && outcome instanceof RowOutcome.Used row && !row.variesWithSeed()) {
            trained.add(row.questionHash());
        }
        return outcome;
    }

    /** A recipe that names one path for both purposes asks for the scores of trained rows, and gets them. */
    UnaryOperator<RowOutcome> ofValidation(ExamplesSpec.Source source) {
        if (spec.train().stream().noneMatch(train -> train.path().equals(source.path()))) {
            return this::skipIfTrained;
        }
        return outcome -> {
            if (outcome instanceof RowOutcome.Used row) {
                validated++;
                scoresTrainingPath |= !row.variesWithSeed();
            }
            return outcome;
        };
    }

    /** A row that varies with the seed repeats no other. */
    private RowOutcome skipIfTrained(RowOutcome outcome) {
        if (!(outcome instanceof RowOutcome.Used row)) {
            return outcome;
        }
        if (sorted == null) {
            sorted = trained.build().sorted().toArray();
        }
        validated++;
        if (row.variesWithSeed() || Arrays.binarySearch(sorted, row.questionHash()) < 0) {
            return row;
        }
        shared++;
        return new RowOutcome.Skipped(
                row.line(), row.format(), RowOutcome.SkipReason.ALSO_TRAINED, row.length(), row.fieldUses());
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        if (shared > 0) {
            warnings.add(String.format(
                    Locale.ROOT,
                    "%,d of %,d validation rows start with a question that is also trained on. They are left out of the"
                            + " validation",
                    shared,
                    validated));
        }
        if (scoresTrainingPath) {
            warnings.add("data.validation names a path of data.train, so its scores are those of trained rows");
        }
        return warnings;
    }

    /** Returns why a run is refused, or an empty string. */
    String rejectionReason() {
        return shared == 0 || shared < validated
                ? ""
                : "data.validation: every row starts with a question that is also trained on. Name a file with other"
                        + " questions, hold out a share of the training rows, or remove the key";
    }
}
