package org.steelworks.data.finetune.example;

import java.util.List;

/**
 * What became of a run's examples.
 *
 * @param sampleLength numbers of a sample
 * @param train sets of rows, as the recipe names their files; a single one where files without weights are read in a fixed order
 * @param validation the same for what is only measured
 * @param examples what the files held, and what is in no row
 */
public record RowsReport(int sampleLength, List<RowSet> train, List<RowSet> validation, ExampleCounts examples) {
    /**
     * A folder of rows.
     *
     * @param folder its name in the folder of all
     * @param weight its share of the mixture
     * @param samples rows, pairs or prompts
     * @param examples more than samples where several share a row
     * @param learnt tokens that are learnt
     */
    public record RowSet(String folder, double weight, long samples, long examples, long learnt) {
        /** With its samples as its weight, a mixture takes each sample of each set exactly once per epoch. */
        RowSet weightedBySize() {
            return new RowSet(folder, (double) samples, samples, examples, learnt);
        }
    }

    public RowsReport {
        train = List.copyOf(train);
        validation = List.copyOf(validation);
    }

    /** Samples of one pass. */
    public long samples() {
        return train.stream().mapToLong(RowSet::samples).sum();
    }
}
