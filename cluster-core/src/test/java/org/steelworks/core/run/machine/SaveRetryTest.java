package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.reason.Reason;

class SaveRetryTest {
    private static final long SECOND = 1_000_000_000L;

    private final SaveRetry saves = new SaveRetry();

    private long pauseAfterFailure(boolean last) {
        saves.onFailed(40, Reason.plain("No space left on device"), last, 0);
        long seconds = 1;
        while (!saves.isDue(seconds * SECOND)) {
            seconds++;
        }
        return seconds;
    }

    @Test
    void shouldRetryWithBoundedExponentialBackoff() {
        assertThat(pauseAfterFailure(true)).isEqualTo(2);
        assertThat(pauseAfterFailure(true)).isEqualTo(4);
        assertThat(pauseAfterFailure(true)).isEqualTo(8);
        for (int i = 0; i < 100; i++) {
            pauseAfterFailure(true);
        }
        assertThat(pauseAfterFailure(true)).isEqualTo(30);
        assertThat(pauseAfterFailure(false)).as("while training continues").isEqualTo(300);

        saves.onPublished(60, SECOND);
        assertThat(saves.isDue(Long.MAX_VALUE)).isFalse();
        assertThat(pauseAfterFailure(true)).as("the backoff resets after a successful save").isEqualTo(2);
    }

    @Test
    void shouldReportTheFailureUntilACheckpointIsPublished() {
        assertThat(saves.failureReason().english()).isEmpty();
        saves.onFailed(40, Reason.plain("No space left on device"), false, 0);
        assertThat(saves.failureReason())
                .hasToString("the checkpoint of step 40 could not be written: No space left on device;"
                        + " training continues and it is tried again");
        saves.onPublished(60, 0);
        assertThat(saves.failureReason().english()).isEmpty();
    }

    @Test
    void shouldNotRetryWhileASaveIsInFlight() {
        saves.onStarted(20);
        saves.onStarted(40);
        saves.onFailed(40, Reason.plain("the save of step 20 is still in flight"), true, 0);
        assertThat(saves.isDue(1000 * SECOND)).isFalse();

        saves.onPublished(20, 5 * SECOND);

        assertThat(saves.isDue(5 * SECOND))
                .as("the last step is still to be saved")
                .isTrue();
    }

    @Test
    void shouldRepeatASaveInterruptedByANewGeneration() {
        saves.onStarted(20);
        assertThat(saves.needsSave()).isTrue();
        saves.onGeneration(23);
        assertThat(saves.isDue(Long.MAX_VALUE)).as("the save is in flight").isFalse();
        saves.onPublished(23, 0);
        assertThat(saves.needsSave()).isFalse();
    }
}
