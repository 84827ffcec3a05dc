package org.steelworks.ops.cli.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ModelChoiceTest {
    private static final int STEP = 8192;

    /** A machine whose time for a token grows with the parameters. */
    private static double pace(ModelChoice.Size size) {
        return 3e9 / (size.parameters() + 300_000);
    }

    private static ModelChoice choose(long tokens, double seconds) {
        return ModelChoice.of(tokens, seconds, STEP, ModelChoiceTest::pace);
    }

    @Test
    void shouldTakeALargerModelWhereThereIsMoreTime() {
        ModelChoice minutes = choose(1_000_000_000, 600);
        ModelChoice hours = choose(1_000_000_000, 36_000);

        assertThat(hours.size().parameters()).isGreaterThan(minutes.size().parameters());
        assertThat(minutes.enoughText()).isTrue();
        assertThat(minutes.steps() * STEP / pace(minutes.size())).isBetween(590.0, 610.0);
    }

    @Test
    void shouldStopBeforeASmallTextIsReadTooOften() {
        ModelChoice choice = choose(200_000, 36_000);

        assertThat(choice.enoughText()).isFalse();
        assertThat(choice.steps() * STEP).isLessThanOrEqualTo(ModelChoice.MOST_PASSES * 200_000L + STEP);
        assertThat(choice.reasons(500_000, 200_000, STEP))
                .anySatisfy(reason -> assertThat(reason).contains("16 times", "more text would"));
    }

    @Test
    void shouldHaveAModelForTheSmallestText() {
        ModelChoice choice = choose(500, 15);

        assertThat(choice.size()).isEqualTo(ModelChoice.SIZES.get(0));
        assertThat(choice.steps()).isPositive();
    }

    @Test
    void shouldHaveWidthsThatHeadsDivideEvenly() {
        assertThat(ModelChoice.SIZES).allSatisfy(size -> {
            assertThat(size.width() % size.heads()).isZero();
            assertThat(size.width() / size.heads() % 2).isZero();
        });
    }
}
