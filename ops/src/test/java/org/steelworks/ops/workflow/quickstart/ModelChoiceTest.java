package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ModelChoiceTest {
    private static final int SEQUENCE_LENGTH = 256;

    /** Returns the throughput of a simulated machine, which falls as the parameter count grows. */
    private static double tokensPerSecond(ModelChoice.Size size) {
        return 3e9 / (size.parameters() + 300_000);
    }

    private static ModelChoice choose(long tokens, double seconds) {
        return ModelChoice.of(tokens, seconds, SEQUENCE_LENGTH, ModelChoiceTest::tokensPerSecond);
    }

    @Test
    void shouldChooseALargerModelForALargerTimeBudget() {
        ModelChoice minutes = choose(1_000_000_000, 600);
        ModelChoice hours = choose(1_000_000_000, 36_000);

        assertThat(hours.size().parameters()).isGreaterThan(minutes.size().parameters());
        assertThat(tokens(minutes) / tokensPerSecond(minutes.size())).isBetween(590.0, 610.0);
        assertThat(hours.microBatch()).isGreaterThan(minutes.microBatch());
    }

    private static long tokens(ModelChoice choice) {
        return choice.steps() * 8 * choice.microBatch() * SEQUENCE_LENGTH;
    }

    @Test
    void shouldUseTheTimeBudgetWithASmallModelForASmallCorpus() {
        ModelChoice choice = choose(50_000, 600);

        assertThat(choice.size()).isEqualTo(ModelChoice.SIZES.get(0));
        assertThat(tokens(choice) / tokensPerSecond(choice.size())).isBetween(590.0, 610.0);
    }

    @Test
    void shouldCapEpochsForATinyCorpus() {
        ModelChoice choice = choose(16_384, 300);

        assertThat(tokens(choice)).isEqualTo(16 * 16_384);
        assertThat(choice.explanation(500_000))
                .anySatisfy(reason -> assertThat(reason).contains("16 times", "ends early"));
    }

    @ParameterizedTest
    @CsvSource({"64, 1, 1", "64, 2, 2", "256, 1, 2", "256, 3, 8", "256, 4, 4", "256, 8, 8"})
    void shouldMergeSmallLeavesWhileEveryWorkerHasAnEqualShare(int length, int workers, int leaves) {
        ModelChoice choice = new ModelChoice(ModelChoice.SIZES.get(0), length, 1, 100, 100_000);

        assertThat(OwnTextRecipe.leaves(choice, workers)).isEqualTo(leaves);
    }

    @Test
    void shouldHaveAModelForTheSmallestText() {
        ModelChoice choice = choose(500, 15);

        assertThat(choice.size()).isEqualTo(ModelChoice.SIZES.get(0));
        assertThat(choice.steps()).isPositive();
    }

    @Test
    void shouldHaveAnEvenHeadDimensionForEverySize() {
        assertThat(ModelChoice.SIZES).allSatisfy(size -> {
            assertThat(size.hiddenSize() % size.heads()).isZero();
            assertThat(size.hiddenSize() / size.heads() % 2).isZero();
        });
    }
}
