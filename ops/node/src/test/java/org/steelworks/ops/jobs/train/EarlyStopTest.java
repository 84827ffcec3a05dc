package org.steelworks.ops.jobs.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.job.RunCommand;

class EarlyStopTest {
    private final EarlyStop stop = new EarlyStop();

    static List<RunCommand> savingRequests() {
        return List.of(new RunCommand.Stop(), new RunCommand.Pause());
    }

    @ParameterizedTest
    @MethodSource("savingRequests")
    void shouldCancelAStartOnlyOnceEveryStepIsKnownToBeSaved(RunCommand request) {
        stop.onRequest(request);
        assertThat(stop.cancelsTasks()).isFalse();

        stop.onSteps(EarlyStop.Steps.SAVED);
        assertThat(stop.cancelsTasks()).isTrue();
    }

    @ParameterizedTest
    @MethodSource("savingRequests")
    void shouldLeaveUnsavedStepsToTheCoordinator(RunCommand request) {
        stop.onSteps(EarlyStop.Steps.UNSAVED);
        stop.onRequest(request);
        stop.onRequest(request);

        assertThat(stop.cancelsTasks()).isFalse();
        assertThat(stop.requests()).containsExactly(request);
    }

    @Test
    void shouldNotDelayAShutdown() {
        stop.onSteps(EarlyStop.Steps.UNSAVED);
        stop.onRequest(new RunCommand.Suspend());

        assertThat(stop.cancelsTasks()).isTrue();
    }

    @Test
    void shouldKeepUnsavedStepsWithoutAFeedUnlessTheUserStopsTheRun() {
        stop.onSteps(EarlyStop.Steps.UNSAVED);
        stop.onRequest(new RunCommand.Pause());
        stop.onFeedMissing(true);
        assertThat(stop.canSave()).isFalse();
        assertThat(stop.endsWaitForData()).isFalse();

        stop.onRequest(new RunCommand.Stop());
        assertThat(stop.endsWaitForData()).isFalse();
        stop.onFeedGraceOver();
        assertThat(stop.endsWaitForData()).isTrue();
    }

    @Test
    void shouldPauseASavedRunThatWaitsForItsFeed() {
        stop.onSteps(EarlyStop.Steps.SAVED);
        stop.onFeedMissing(true);
        stop.onRequest(new RunCommand.Pause());

        assertThat(stop.canSave()).isTrue();
        assertThat(stop.endsWaitForData()).isTrue();
    }
}
