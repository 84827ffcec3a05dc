package org.steelworks.ops.run.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchLayoutRuleTest {
    private static final int MICRO_BATCH = 4;

    @ParameterizedTest
    @CsvSource({
        "24, 2, 2, 24, 3, 2",
        "48, 2, 2, 48, 3, 4",
        "768, 64, 8, 768, 3, 64",
        // Five micro-batches cannot be divided between two workers, so the batch has to change.
        "20, 2, 2, 24, 3, 2"
    })
    void shouldAdviseOnePartialSumForEachMachine(
            int globalBatch, int workers, int machines, int betterBatch, int accumulate, int leaves) {
        assertThat(BatchLayoutRule.advise(globalBatch, MICRO_BATCH, 1, new WorkerLayout(workers, machines, false)))
                .map(BatchLayoutRule.Advice::better)
                .contains(new BatchLayoutRule.Layout(
                        betterBatch, accumulate, leaves, machines, betterBatch / MICRO_BATCH / workers));
    }

    @ParameterizedTest
    @CsvSource({"32, 2, 2", "24, 2, 1", "8, 4, 2", "24, 6, 2"})
    void shouldSayNothingIfNoLayoutIsBetter(int globalBatch, int workers, int machines) {
        assertThat(BatchLayoutRule.advise(globalBatch, MICRO_BATCH, 1, new WorkerLayout(workers, machines, false)))
                .isEmpty();
    }
}
