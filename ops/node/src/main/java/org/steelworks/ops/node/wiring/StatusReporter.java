package org.steelworks.ops.node.wiring;

import java.time.Clock;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.ops.node.metrics.Meters;
import org.steelworks.ops.node.process.SlotStatus;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.StatusBoard;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.run.files.RunObservation;

/** Converts the reports of runs and worker slots into status board updates and metrics. Thread-safe. */
final class StatusReporter {

    /** The number of step timestamps kept per run. A checkpoint that spans more steps is timed from the oldest one. */
    private static final int MAX_STEP_TIMES = 10_000;

    private final Consumer<StatusBoard.Update> board;
    private final Consumer<String> progressListener;
    private final Meters meters;
    private final Clock clock;

    private final Map<String, WorkerView> workers = new ConcurrentHashMap<>();
    private final Map<String, SlotStatus> slots = new ConcurrentHashMap<>();
    /** When each run's recent steps were decided. A checkpoint's duration is measured from its step. */
    private final Map<String, NavigableMap<Long, Long>> stepTimes = new ConcurrentHashMap<>();

    /** @param progressListener receives a job's id on each {@link RunObservation.JobNotice} report, such as preprocessing progress */
    StatusReporter(Consumer<StatusBoard.Update> board, Consumer<String> progressListener, Meters meters, Clock clock) {
        this.board = board;
        this.progressListener = progressListener;
        this.meters = meters;
        this.clock = clock;
    }

    /** Handles a report from a run on this node. */
    void run(RunObservation update) {
        if (update instanceof RunObservation.EventLogged noticed) {
            notice(noticed);
        } else if (update instanceof RunObservation.JobNotice report) {
            onJobReport(report);

        } else if (update instanceof RunObservation.StepRecorded stepped) {
            recordStepTime(stepped.run().value(), stepped.progress().step());
        } else if (update instanceof RunObservation.WorkersTimed timed) {
            board.accept(StatusBoard.RunTimed.ofBusiest(timed.run().value(), timed.times()));
        }
    }

    private void notice(RunObservation.EventLogged noticed) {
        RunNotice notice = noticed.notice();
        boolean hasRecoveryTime = !Double.isNaN(notice.recoverySeconds());
        if (hasRecoveryTime) {
            meters.recordRecovery(notice.recoverySeconds());
        }
        if (notice.type() == RunNotice.Type.CHECKPOINT) {
            recordCheckpoint(noticed.run().value(), notice.step());
        } else if (notice.type() == RunNotice.Type.ENDED || notice.type() == RunNotice.Type.FAILED) {
            stepTimes.remove(noticed.run().value());
        }
        board.accept(new StatusBoard.RunHappened(new RunEvent(
                noticed.time().toEpochMilli(),
                noticed.run().value(),
                notice.type().key(),
                notice.generation(),
                notice.worker().isEmpty() ? null : notice.worker(),
                notice.step() < 0 ? null : notice.step(),
                notice.cause(),
                hasRecoveryTime ? notice.recoverySeconds() : null)));
    }

    private void recordStepTime(String run, long step) {
        NavigableMap<Long, Long> times = stepTimes.computeIfAbsent(run, key -> new ConcurrentSkipListMap<>());
        times.put(step, clock.millis());
        if (times.size() > MAX_STEP_TIMES) {
            times.pollFirstEntry();
        }
    }

    private void recordCheckpoint(String run, long step) {
        Map.Entry<Long, Long> stepTime =
                stepTimes.getOrDefault(run, Collections.emptyNavigableMap()).ceilingEntry(step);
        if (stepTime != null) {
            meters.recordCheckpoint(Math.max(0, clock.millis() - stepTime.getValue()) / 1000.0);
        }
    }

    private void onJobReport(RunObservation.JobNotice report) {
        progressListener.accept(report.run().value());
        if (!report.type().equals(RunObservation.JobNotice.PROGRESS)) {
            board.accept(new StatusBoard.RunHappened(new RunEvent(
                    report.time().toEpochMilli(),
                    report.run().value(),
                    report.type(),
                    null,
                    report.node().isEmpty() ? null : report.node(),
                    null,
                    report.cause(),
                    null)));
        }
    }

    /** Handles a status report from one of this node's slots. */
    void onSlotStatus(SlotStatus status) {
        String id = status.worker().toString();
        SlotStatus previous = slots.put(id, status);
        boolean sameProcess = previous != null && previous.incarnation() == status.incarnation();
        meters.staleFrames(Math.max(0, status.staleFrames() - (sameProcess ? previous.staleFrames() : 0)));
        meters.nativeArrays(id, status.nativeArrays());
        WorkerView previousView = workers.get(id);
        WorkerView.State state = state(status);
        long changedMs = previousView != null && previousView.state() == state && previousView.pid() == status.pid()
                ? previousView.changedMs()
                : clock.millis();
        boolean running = state == WorkerView.State.RUNNING;
        WorkerView worker = new WorkerView(
                id,
                status.worker().node(),
                status.pid(),
                status.device().key() + ":" + status.worker().slot(),
                status.run().isEmpty() ? null : status.run(),
                state,
                running ? status.step() : 0,
                running ? status.generation() : 0,
                status.restarts(),
                status.lastFailure().isEmpty() ? null : status.lastFailure(),
                changedMs,
                status.lastProgress() == null ? 0 : status.lastProgress().toEpochMilli(),
                status.exclusion(),
                status.busy());
        workers.put(id, worker);
        board.accept(new StatusBoard.WorkerChanged(worker));
    }

    private static WorkerView.State state(SlotStatus status) {
        return switch (status.state()) {
            case STARTING -> WorkerView.State.STARTING;
            case IDLE -> WorkerView.State.IDLE;
            case IN_RUN -> status.generation() > 0 ? WorkerView.State.RUNNING : WorkerView.State.CATCHING_UP;
            case BACKOFF -> WorkerView.State.LOST;
            case FAILED -> WorkerView.State.STOPPED;
            case BUSY -> WorkerView.State.BUSY;
            case DRAINED -> WorkerView.State.DRAINED;
            case EXCLUDED -> WorkerView.State.EXCLUDED;
        };
    }
}
