package org.steelworks.ops.node.wiring;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.node.metrics.Meters;
import org.steelworks.ops.node.process.SlotStatus;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.StatusBoard;
import org.steelworks.ops.run.files.RunObservation;

class StatusReporterTest {

    @Test
    void shouldReportTheProgressOfAWorkerInARemoteRun() {
        List<StatusBoard.Update> updates = new ArrayList<>();
        StatusReporter reporter = new StatusReporter(updates::add, job -> {}, new Meters(), Clock.systemUTC());
        WorkerId worker = WorkerId.parse("n/w0");

        reporter.onSlotStatus(new SlotStatus(
                worker,
                SlotStatus.State.IN_RUN,
                1,
                1,
                0,
                "r",
                Reason.NONE,
                Instant.EPOCH,
                0,
                0,
                0,
                0,
                TrainSpec.Device.CPU,
                null,
                null));
        reporter.onSlotStatus(new SlotStatus(
                worker,
                SlotStatus.State.IN_RUN,
                1,
                1,
                0,
                "r",
                Reason.NONE,
                Instant.EPOCH,
                0,
                0,
                4,
                120,
                TrainSpec.Device.CUDA,
                null,
                null));

        assertThat(updates)
                .map(update -> ((StatusBoard.WorkerChanged) update).worker().device())
                .containsExactly("cpu:0", "cuda:0");

        assertThat(updates.stream()
                        .map(update -> ((StatusBoard.WorkerChanged) update).worker())
                        .map(view -> view.state() + " " + view.generation() + " " + view.step()))
                .containsExactly("CATCHING_UP 0 0", "RUNNING 4 120");
    }

    @Test
    void shouldUseTheEventTypesOfTheEventsFile() {
        List<StatusBoard.Update> updates = new ArrayList<>();
        StatusReporter reporter = new StatusReporter(updates::add, job -> {}, new Meters(), Clock.systemUTC());

        for (RunNotice.Type type : RunNotice.Type.values()) {
            reporter.run(new RunObservation.EventLogged(
                    new RunId("r"), Instant.EPOCH, new RunNotice(type, 1, "", -1, Reason.plain("why"), Double.NaN)));
        }

        assertThat(updates)
                .map(update -> ((StatusBoard.RunHappened) update).event())
                .allSatisfy(event -> assertThat(event.step()).isNull())
                .map(event -> event.type())
                .contains("lost", "non_finite", "checkpoint_failed")
                .noneMatch(type -> type.contains("-"));
    }

    @Test
    void shouldRecordWorkerCountersAndCheckpointDurations() {
        Meters meters = new Meters();
        long[] now = {1_000_000};
        Clock clock = new Clock() {
            @Override
            public java.time.ZoneId getZone() {
                return java.time.ZoneOffset.UTC;
            }

            @Override
            public Clock withZone(java.time.ZoneId zone) {
                return this;
            }

            @Override
            public Instant instant() {
                return Instant.ofEpochMilli(now[0]);
            }
        };
        List<String> progressedJobs = new ArrayList<>();
        StatusReporter reporter = new StatusReporter(update -> {}, progressedJobs::add, meters, clock);
        WorkerId worker = new WorkerId("node-1", 0);

        for (long[] incarnationAndCounters : new long[][] {{1, 3, 10}, {1, 5, 12}, {2, 1, 7}}) {
            reporter.onSlotStatus(new SlotStatus(
                    worker,
                    SlotStatus.State.IN_RUN,
                    1,
                    incarnationAndCounters[0],
                    0,
                    "r",
                    Reason.NONE,
                    Instant.EPOCH,
                    incarnationAndCounters[1],
                    incarnationAndCounters[2],
                    0,
                    0,
                    TrainSpec.Device.CPU,
                    null,
                    null));
        }
        RunId run = new RunId("r");
        reporter.run(new RunObservation.StepRecorded(run, new RunProgress(10, 0, 0, 0, 0, 1, 1, null)));
        now[0] += 2_500;
        reporter.run(new RunObservation.EventLogged(
                run, clock.instant(), RunNotice.of(RunNotice.Type.CHECKPOINT, 1, "", 10, "complete")));
        reporter.run(new RunObservation.JobNotice(
                run, clock.instant(), RunObservation.JobNotice.PROGRESS, "", Reason.plain("half")));

        assertThat(meters.scrape(new ClusterSnapshot(
                        0, 0, List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), Map.of(), List.of(),
                        List.of())))
                .contains("steel_stale_frames_total 6.0")
                .contains("steel_native_arrays 7.0")
                .contains("steel_checkpoint_seconds_sum 2.5");
        assertThat(progressedJobs).containsExactly("r");
    }
}
