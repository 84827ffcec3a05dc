package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.reason.Reason;

class SaveRetryTest {
    private static final long SECOND = 1_000_000_000L;

    private final SaveRetry retry = new SaveRetry();

    private long backoffSecondsAfterFailure(boolean isLastStep) {
        retry.onFailed(40, Reason.plain("No space left on device"), isLastStep, 0);
        long seconds = 1;
        while (!retry.isDue(seconds * SECOND)) {
            seconds++;
        }
        return seconds;
    }

    @Test
    void shouldRetryWithBoundedExponentialBackoff() {
        assertThat(backoffSecondsAfterFailure(true)).isEqualTo(2);
        assertThat(backoffSecondsAfterFailure(true)).isEqualTo(4);
        assertThat(backoffSecondsAfterFailure(true)).isEqualTo(8);
        for (int i = 0; i < 100; i++) {
            backoffSecondsAfterFailure(true);
        }
        assertThat(backoffSecondsAfterFailure(true)).isEqualTo(30);
        assertThat(backoffSecondsAfterFailure(false))
                .as("while training continues")
                .isEqualTo(300);

        retry.onPublished(60, SECOND);
        assertThat(retry.isDue(Long.MAX_VALUE)).isFalse();
        assertThat(backoffSecondsAfterFailure(true))
                .as("the backoff resets after a successful save")
                .isEqualTo(2);
    }

    @Test
    void shouldReportTheFailureUntilACheckpointIsPublished() {
        assertThat(retry.failureReason().english()).isEmpty();
        retry.onFailed(40, Reason.plain("No space left on device"), false, 0);
        assertThat(retry.failureReason())
                .hasToString("the checkpoint of step 40 could not be written: No space left on device;"
                        + " training continues and it is tried again");
        retry.onPublished(60, 0);
        assertThat(retry.failureReason().english()).isEmpty();
    }

    @Test
    void shouldNotRetryWhileASaveIsInFlight() {
        retry.onStarted(20);
        retry.onStarted(40);
        retry.onFailed(40, Reason.plain("the save of step 20 is still in flight"), true, 0);
        assertThat(retry.isDue(1000 * SECOND)).isFalse();

        retry.onPublished(20, 5 * SECOND);

        assertThat(retry.isDue(5 * SECOND))
                .as("the last step is still to be saved")
                .isTrue();
    }

    @Test
    void shouldRepeatASaveInterruptedByANewGeneration() {
        retry.onStarted(20);
        assertThat(retry.needsSave()).isTrue();
        retry.onGeneration(23);
        assertThat(retry.isDue(Long.MAX_VALUE)).as("the save is in flight").isFalse();
        retry.onPublished(23, 0);
        assertThat(retry.needsSave()).isFalse();
    }
}
