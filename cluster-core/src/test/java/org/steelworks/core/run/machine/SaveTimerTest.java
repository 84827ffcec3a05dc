package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SaveTimerTest {
    private static final long SECOND = 1_000_000_000L;

    private final SaveTimer timer = new SaveTimer(60 * SECOND);

    private long chooseAfter(long decidedStep) {
        timer.chooseTargetStep(decidedStep);
        return timer.targetStep();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 500 * SECOND})
    void shouldBeDueOneIntervalAfterTrainingBegan(long startNs) {
        assertThat(timer.isDue(startNs + 60 * SECOND)).isFalse();

        timer.tick(startNs);
        timer.tick(startNs + 30 * SECOND);

        assertThat(timer.isDue(startNs + 60 * SECOND - 1)).isFalse();
        assertThat(timer.isDue(startNs + 60 * SECOND)).isTrue();
    }

    @Test
    void shouldRestartWithEveryCheckpoint() {
        timer.tick(0);

        timer.onPublished(3, 50 * SECOND);

        assertThat(timer.isDue(109 * SECOND)).isFalse();
        assertThat(timer.isDue(110 * SECOND)).isTrue();
    }

    @Test
    void shouldNeverBeDueWithoutAnInterval() {
        SaveTimer off = new SaveTimer(0);
        off.tick(0);

        assertThat(off.isDue(1_000_000 * SECOND)).isFalse();
    }

    @Test
    void shouldLookAheadByTheStepsOfThisAndThePreviousSecond() {
        timer.onStepsDecided(3);
        timer.tick(10 * SECOND);
        timer.onStepsDecided(4);
        timer.tick(11 * SECOND - 1);
        timer.onStepsDecided(13);
        timer.tick(11 * SECOND);
        timer.onStepsDecided(5);
        timer.tick(12 * SECOND - 1);
        assertThat(chooseAfter(100)).isEqualTo(100 + 20 + 5 + 1);

        timer.tick(12 * SECOND);

        assertThat(chooseAfter(100)).isEqualTo(100 + 5 + 1);
    }

    @Test
    void shouldLookTwiceAsFarAheadAfterEachMissUpToALimit() {
        List<Long> leads = new ArrayList<>();
        for (int miss = 0; miss < 8; miss++) {
            leads.add(chooseAfter(100) - 100);
            timer.onMissed(timer.targetStep());
            timer.onMissed(50);
        }
        assertThat(leads).containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 64L, 64L);

        timer.onPublished(164, 0);

        assertThat(timer.targetStep()).isEqualTo(-1);
        assertThat(chooseAfter(200)).isEqualTo(201);
    }

    @Test
    void shouldKeepItsStepUntilThatSaveOrTheGenerationEnds() {
        chooseAfter(100);
        timer.onPublished(100, 0);
        timer.onAbandoned(102);
        assertThat(timer.targetStep()).isEqualTo(101);

        timer.onAbandoned(101);
        assertThat(timer.targetStep()).isEqualTo(-1);

        chooseAfter(100);
        timer.onGeneration();
        assertThat(timer.targetStep()).isEqualTo(-1);
    }
}
