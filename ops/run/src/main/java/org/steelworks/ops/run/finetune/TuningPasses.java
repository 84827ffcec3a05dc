package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ExamplesSpec.Source;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleRows;
import org.steelworks.ops.run.data.SourceEpochs;

/** Computes the number of epochs that a fine-tuning run makes over each of its data files. */
public final class TuningPasses {
    /** Above this number of rows, counting them would delay a command. */
    private static final long MAX_COUNTED_ROWS = 100_000;

    private TuningPasses() {}

    /**
     * Estimates the passes before tokenization. The result is empty if this machine cannot read the files. Blocks on
     * disk I/O.
     */
    public static SourceEpochs estimated(RunSpec.Training run, Workload workload) {
        if (!workload.samples().isEmpty()) {
            return of(run, workload.samples());
        }
        ExamplesSpec examples = run.examples();
        boolean sameEpochsForAll = examples.train().size() == 1 || Source.isConcatenated(examples.train());
        try {
            if (sameEpochsForAll
                    && examples.epochs() > 0
                    && ExampleRows.count(examples, MAX_COUNTED_ROWS) == MAX_COUNTED_ROWS) {
                return new SourceEpochs(examples.train().stream()
                        .map(source -> new SourceEpochs.Passes(source.path(), 0, examples.epochs()))
                        .toList());
            }
            return of(
                    run,
                    ExampleRows.countPerSource(examples).stream()
                            .map(rows -> Math.round(rows * (1 - examples.validationShare())))
                            .toList());
        } catch (IOException e) {
            // The run reads the same files later, and reports the epochs or the error itself.
            return new SourceEpochs(List.of());
        }
    }

    /** @param samples the sample count of each file, or a single count if the files were written as one set */
    static SourceEpochs of(RunSpec.Training run, List<Long> samples) {
        List<Source> files = run.examples().train();
        long total = samples.stream().mapToLong(Long::longValue).sum();
        List<SourceEpochs.Source> sources = new ArrayList<>();
        if (samples.size() == files.size()) {
            for (int i = 0; i < files.size(); i++) {
                Source file = files.get(i);
                long size = samples.get(i);
                sources.add(
                        new SourceEpochs.Source(file.path(), file.hasWeight() ? file.weight() : (double) size, size));
            }
        } else {
            sources.add(new SourceEpochs.Source(
                    files.stream().map(Source::path).collect(Collectors.joining(", ")), 1, total));
        }
        return SourceEpochs.of(
                TuningRun.steps(run.train(), run.examples(), total), run.train().globalBatch(), sources);
    }
}
