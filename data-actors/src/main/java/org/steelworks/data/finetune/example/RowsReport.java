package org.steelworks.data.finetune.example;

import java.util.List;

/**
 * The result of encoding a run's examples.
 *
 * @param sampleLength the length of a sample, in ints
 * @param train one set per source in the recipe, or a single set if unweighted sources are read in a fixed order
 * @param validation the validation sets
 * @param examples statistics on the used and unused input rows
 */
public record RowsReport(int sampleLength, List<RowSet> train, List<RowSet> validation, ExampleCounts examples) {
    /**
     * A folder of encoded rows.
     *
     * @param folder its name within the output folder
     * @param weight its mixture weight
     * @param samples the number of rows, pairs or prompts
     * @param examples the number of examples, which exceeds {@code samples} with packing
     * @param learnt the number of tokens with a loss
     */
    public record RowSet(String folder, double weight, long samples, long examples, long learnt) {
        /**
         * Returns a copy weighted by its sample count, so that the data mixture draws every sample exactly once per
         * epoch.
         */
        RowSet weightedBySize() {
            return new RowSet(folder, (double) samples, samples, examples, learnt);
        }
    }

    public RowsReport {
        train = List.copyOf(train);
        validation = List.copyOf(validation);
    }

    /** The number of training samples per epoch. */
    public long samples() {
        return train.stream().mapToLong(RowSet::samples).sum();
    }
}
