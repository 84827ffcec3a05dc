package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;

class RunStartTest implements RunStart.Port {
    private final RunStart start = new RunStart(this);
    private final List<RunUpdate> reports = new ArrayList<>();
    private boolean cancelled;

    @Override
    public void cancelTasks() {
        cancelled = true;
    }

    @Override
    public long newestCheckpoint() {
        return 7;
    }

    @Override
    public void report(RunUpdate update) {
        reports.add(update);
    }

    static List<RunCommand> savingRequests() {
        return List.of(new RunCommand.Stop(), new RunCommand.Pause());
    }

    @ParameterizedTest
    @MethodSource("savingRequests")
    void shouldCancelAStartOnlyOnceEveryStepIsKnownToBeSaved(RunCommand request) {
        start.onCommand(request);
        assertThat(cancelled).isFalse();

        start.onSteps(false);
        assertThat(cancelled).isTrue();
    }

    @ParameterizedTest
    @MethodSource("savingRequests")
    void shouldLeaveUnsavedStepsToTheCoordinator(RunCommand request) {
        start.onSteps(true);
        List.of(request, new RunCommand.Scale(1), request, new RunCommand.Scale(2))
                .forEach(start::onCommand);
        List<RunCommand> received = new ArrayList<>();
        start.onCoordinator(received::add);

        assertThat(cancelled).isFalse();
        assertThat(received).containsExactly(new RunCommand.Scale(2), request);
    }

    @Test
    void shouldNotDelayAShutdown() {
        start.onSteps(true);
        start.onCommand(new RunCommand.Suspend());
        start.onCancelled();

        assertThat(cancelled).isTrue();
        assertThat(reports).containsExactly(new RunUpdate.Stopped(7));
    }

    @Test
    void shouldKeepUnsavedStepsWithoutAFeedUnlessTheUserStopsTheRun() {
        start.onSteps(true);
        start.onCommand(new RunCommand.Pause());
        start.onFeedMissing(true);
        start.onCommand(new RunCommand.Stop());
        assertThat(reports).containsExactly(new RunUpdate.Limits(Integer.MAX_VALUE, false));

        start.onFeedGraceOver();
        assertThat(reports).endsWith(new RunUpdate.Stopped(7));
    }

    @Test
    void shouldPauseASavedRunThatWaitsForItsFeed() {
        start.onSteps(false);
        start.onFeedMissing(true);
        start.onCommand(new RunCommand.Pause());

        assertThat(reports).containsExactly(new RunUpdate.Stopped(7));
    }
}
