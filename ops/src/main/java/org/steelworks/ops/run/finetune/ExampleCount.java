package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.OptionalLong;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleRows;

/** How long a fine-tuning run will be, before its examples are rows. Blocks on the disk. */
public final class ExampleCount {
    private ExampleCount() {}

    /**
     * The run with the steps that follow from its passes if every row of its files is an example; as it is where the recipe gives the
     * steps, and where a file is missing.
     */
    public static RunSpec.Training counted(RunSpec.Training spec) throws IOException {
        if (!spec.kind().tunes() || spec.examples().epochs() == 0) {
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
     * The steps of a training run if every row of its files is an example, where they are fewer than a limit. Reads no more rows
     * than that takes.
     */
    public static OptionalLong stepsBelow(RunSpec.Training spec, long limit) throws IOException {
        long steps = spec.train().steps();
        ExamplesSpec examples = spec.examples();
        if (examples != null && examples.epochs() > 0) {
            double learnt = 1 - examples.validationShare();
            long enough = (long) Math.ceil((double) limit * spec.train().globalBatch() / examples.epochs() / learnt);
            long rows = ExampleRows.count(examples, enough);
            steps = rows < enough ? steps(spec, rows) : limit;
        }
        return steps < limit ? OptionalLong.of(steps) : OptionalLong.empty();
    }
}
