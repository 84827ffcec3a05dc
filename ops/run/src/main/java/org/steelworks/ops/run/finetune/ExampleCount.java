package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.OptionalLong;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleRows;

/** Estimates the length of a fine-tuning run before its examples are tokenized. Blocks on disk I/O. */
public final class ExampleCount {
    private ExampleCount() {}

    /**
     * Returns the spec with its steps computed from the epochs, assuming that every input row is a valid example.
     * Returns it unchanged if the recipe sets the steps or a file is missing.
     */
    public static RunSpec.Training withEstimatedSteps(RunSpec.Training spec) throws IOException {
        if (!spec.kind().isFineTuning() || spec.examples().epochs() == 0) {
            return spec;
        }
        try {
            return spec.withSteps(steps(spec, ExampleRows.count(spec.examples(), Long.MAX_VALUE)));
        } catch (NoSuchFileException e) {
            return spec;
        }
    }

    private static long steps(RunSpec.Training spec, long rows) {
        return TuningRun.steps(
                spec.train(),
                spec.examples(),
                Math.round(rows * (1 - spec.examples().validationShare())));
    }

    /**
     * Returns the run's steps if they are below {@code limit}, assuming that every input row is a valid example. Reads
     * only as many rows as needed.
     */
    public static OptionalLong stepsBelow(RunSpec.Training spec, long limit) throws IOException {
        long steps = spec.train().steps();
        ExamplesSpec examples = spec.examples();
        if (examples != null && examples.epochs() > 0) {
            double trainFraction = 1 - examples.validationShare();
            long rowLimit =
                    (long) Math.ceil((double) limit * spec.train().globalBatch() / examples.epochs() / trainFraction);
            long rows = ExampleRows.count(examples, rowLimit);
            steps = rows < rowLimit ? steps(spec, rows) : limit;
        }
        return steps < limit ? OptionalLong.of(steps) : OptionalLong.empty();
    }
}
