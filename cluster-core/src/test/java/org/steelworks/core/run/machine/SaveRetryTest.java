package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

class SaveRetryTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Reason FULL = Reason.plain("No space left on device");

    private final SaveRetry retry = new SaveRetry();

    private long backoffSecondsAfterFailure(boolean isLastStep) {
        retry.onFailed(40, FULL, isLastStep, 0);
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
        retry.onFailed(40, FULL, false, 0);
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
    void shouldKeepTheRetryOfTheLastStepWhenAnOlderSaveFailsLater() {
        retry.onStarted(30);
        for (int i = 0; i < 10; i++) {
            retry.onFailed(40, FULL, true, 0);
        }
        retry.onFailed(30, Reason.plain("a part is missing"), false, 0);

        assertThat(retry.isDue(30 * SECOND)).isTrue();
        assertThat(retry.failureReason()).isEqualTo(ReasonCode.LAST_SAVE_FAILED.of(40L, FULL));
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

    @Test
    void shouldMeasureTheBackoffFromTheFailure() {
        retry.onFailed(40, FULL, false, 70 * SECOND);

        assertThat(retry.isDue(72 * SECOND - 1)).isFalse();
        assertThat(retry.isDue(72 * SECOND)).isTrue();
        assertThat(retry.needsSave()).isTrue();
    }

    @Test
    void shouldNotWaitForASaveWhoseFailureWasReportedBeforeItsStart() {
        retry.onFailed(40, FULL, false, 0);

        List.of(39L, 40L, 41L).forEach(retry::onStarted);
        assertThat(retry.inFlight()).containsExactly(41L);

        retry.onPublished(41, 0);
        retry.onStarted(40);
        assertThat(retry.inFlight()).as("a replay saves the step again").containsExactly(40L);
    }

    @Test
    void shouldEndOnlyTheSavesThatACheckpointReplacesOrThatAreAbandoned() {
        List.of(10L, 20L, 30L, 40L).forEach(retry::onStarted);

        retry.onPublished(20, 0);
        retry.onAbandoned(40);

        assertThat(retry.inFlight()).containsExactly(30L);
        assertThat(retry.hasFailed()).isFalse();
    }

    @Test
    void shouldKeepARetryUnlessTheNewGenerationSavesItsBase() {
        retry.onFailed(40, FULL, false, 0);
        retry.onStarted(50);
        retry.onGeneration(-1);
        assertThat(retry.isDue(2 * SECOND)).isTrue();

        retry.onGeneration(45);
        assertThat(retry.inFlight()).containsExactly(45L);
        assertThat(retry.hasFailed()).isTrue();
        retry.onAbandoned(45);
        assertThat(retry.isDue(2 * SECOND)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"true, 39, true", "true, 40, false", "false, 39, false"})
    void shouldRetryAfterAnotherCheckpointOnlyIfTheLastStepIsStillUnsaved(
            boolean isLastStep, long published, boolean due) {
        retry.onFailed(40, FULL, isLastStep, 0);
        assertThat(retry.failureReason())
                .isEqualTo((isLastStep ? ReasonCode.LAST_SAVE_FAILED : ReasonCode.SAVE_FAILED).of(40, FULL));

        retry.onPublished(published, 0);

        assertThat(retry.isDue(0)).isEqualTo(due);
        assertThat(retry.hasFailed()).isEqualTo(due);
    }
}
