package org.steelworks.ops.run.curves;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

class RewardSignalTest {
    private static final long LAST_STEP = 1000;

    @TempDir
    Path run;

    /** Records steps, and returns those after which a warning was due. */
    private List<Long> train(RewardSignal signal, long from, long to, double equalGroups) throws IOException {
        List<Long> warned = new ArrayList<>();
        for (long step = from; step <= to; step++) {
            SampleSteps.append(run, step, Map.of("reward", 0.25, "equal_groups", equalGroups));
            if (!signal.dueWarning(step).isEmpty()) {
                warned.add(step);
            }
        }
        return warned;
    }

    @Test
    void shouldWarnAfterTwentyStepsAndThenEverMoreRarely() throws IOException {
        RewardSignal signal = new RewardSignal(run, LAST_STEP);

        assertThat(train(signal, 1, 100, 1)).containsExactly(20L, 80L);
        assertThat(signal.warning(100)).isEqualTo(ReasonCode.NO_REWARD_SIGNAL.of(20, "0.250"));
    }

    @Test
    void shouldNoticeASignalThatEndsAndOneThatReturns() throws IOException {
        RewardSignal signal = new RewardSignal(run, LAST_STEP);

        assertThat(train(signal, 1, 30, 0.99)).isEmpty();
        assertThat(train(signal, 31, 60, 1)).containsExactly(50L);
        train(signal, 61, 61, 0.5);
        assertThat(signal.warning(61)).isEqualTo(Reason.NONE);
    }

    @Test
    void shouldCountTheStepsBeforeARestartAndWarnOnceAfterIt() throws IOException {
        assertThat(train(new RewardSignal(run, LAST_STEP), 1, 12, 1)).isEmpty();
        assertThat(train(new RewardSignal(run, LAST_STEP), 13, 25, 1)).containsExactly(20L);
        assertThat(train(new RewardSignal(run, LAST_STEP), 26, 60, 1)).containsExactly(26L);
    }

    @Test
    void shouldNotCountTheStepsThatARollbackSuperseded() throws IOException {
        RewardSignal signal = new RewardSignal(run, LAST_STEP);

        assertThat(train(signal, 1, 18, 1)).isEmpty();
        assertThat(train(signal, 5, 20, 1)).containsExactly(20L);
    }

    @ParameterizedTest
    @CsvSource({"4, 1, false", "5, 1, true", "19, 1, true", "19, 0.5, false"})
    void shouldJudgeAShortRunAtItsEnd(long steps, double equalGroups, boolean warns) throws IOException {
        assertThat(train(new RewardSignal(run, steps), 1, steps, equalGroups))
                .isEqualTo(warns ? List.of(steps) : List.of());
    }
}
