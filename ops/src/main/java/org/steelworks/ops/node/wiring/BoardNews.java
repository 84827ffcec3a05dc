package org.steelworks.ops.node.wiring;

import java.time.Clock;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.node.metrics.Meters;
import org.steelworks.ops.node.process.SlotStatus;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.StatusBoard;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.run.files.RunNews;

/** Converts the reports of runs and worker slots into status board updates and metrics. Thread-safe. */
final class BoardNews {

    /** The number of step timestamps kept per run. A checkpoint that spans more steps is timed from the oldest one. */
    private static final int KEPT_STEPS = 10_000;

    private final Consumer<StatusBoard.Update> board;
    private final Consumer<String> cleaned;
    private final Meters meters;
    private final Clock clock;

    private final Map<String, WorkerView> workers = new ConcurrentHashMap<>();
    private final Map<String, SlotStatus> slots = new ConcurrentHashMap<>();
    /** When each run's recent steps were decided. A checkpoint's duration is measured from its step. */
    private final Map<String, NavigableMap<Long, Long>> steps = new ConcurrentHashMap<>();

    /** @param cleaned receives a job's id on each {@link RunNews.Told} report, such as preprocessing progress */
    BoardNews(Consumer<StatusBoard.Update> board, Consumer<String> cleaned, Meters meters, Clock clock) {
        this.board = board;
        this.cleaned = cleaned;
        this.meters = meters;
        this.clock = clock;
    }

    /** Handles a report from a run on this node. */
    void run(RunNews news) {
        if (news instanceof RunNews.Noticed noticed) {
            notice(noticed);
        } else if (news instanceof RunNews.Told told) {
            told(told);

        } else if (news instanceof RunNews.Stepped stepped) {
            decided(stepped.run().value(), stepped.progress().step());
        }
    }

    private void notice(RunNews.Noticed noticed) {
        RunNotice notice = noticed.notice();
        boolean timed = !Double.isNaN(notice.recoverySeconds());
        if (timed) {
            meters.recovery(notice.recoverySeconds());
        }
        if (notice.type() == RunNotice.Type.CHECKPOINT) {
            saved(noticed.run().value(), notice.step());
        } else if (notice.type() == RunNotice.Type.ENDED || notice.type() == RunNotice.Type.FAILED) {
            steps.remove(noticed.run().value());
        }
        board.accept(new StatusBoard.RunHappened(new RunEvent(
                noticed.time().toEpochMilli(),
                noticed.run().value(),
                notice.type().key(),
                notice.generation(),
                notice.worker().isEmpty() ? null : notice.worker(),
                notice.step() < 0 ? null : notice.step(),
                notice.cause(),
                timed ? notice.recoverySeconds() : null)));
    }

    private void decided(String run, long step) {
        NavigableMap<Long, Long> last = steps.computeIfAbsent(run, key -> new ConcurrentSkipListMap<>());
        last.put(step, clock.millis());
        if (last.size() > KEPT_STEPS) {
            last.pollFirstEntry();
        }
    }

    private void saved(String run, long step) {
        Map.Entry<Long, Long> decided =
                steps.getOrDefault(run, Collections.emptyNavigableMap()).ceilingEntry(step);
        if (decided != null) {
            meters.checkpoint(Math.max(0, clock.millis() - decided.getValue()) / 1000.0);
        }
    }

    private void told(RunNews.Told told) {
        cleaned.accept(told.run().value());
        if (!told.type().equals(RunNews.Told.PROGRESS)) {
            board.accept(new StatusBoard.RunHappened(new RunEvent(
                    told.time().toEpochMilli(),
                    told.run().value(),
                    told.type(),
                    null,
                    told.node().isEmpty() ? null : told.node(),
                    null,
                    told.cause(),
                    null)));
        }
    }

    /** Handles a status report from one of this node's slots. */
    void slot(SlotStatus status) {
        String id = status.worker().toString();
        SlotStatus last = slots.put(id, status);
        boolean same = last != null && last.incarnation() == status.incarnation();
        meters.staleFrames(Math.max(0, status.staleFrames() - (same ? last.staleFrames() : 0)));
        meters.nativeArrays(id, status.nativeArrays());
        WorkerView before = workers.get(id);
        WorkerView.State state = state(status);
        long changed = before != null && before.state() == state && before.pid() == status.pid()
                ? before.changedMs()
                : clock.millis();
        boolean running = state == WorkerView.State.RUNNING;
        WorkerView worker = new WorkerView(
                id,
                status.worker().node(),
                status.pid(),
                TrainSpec.Device.CPU.key() + ":" + status.worker().slot(),
                status.run().isEmpty() ? null : status.run(),
                state,
                running ? status.step() : 0,
                running ? status.generation() : 0,
                status.restarts(),
                status.lastFailure().isEmpty() ? null : status.lastFailure(),
                changed,
                status.lastProgress() == null ? 0 : status.lastProgress().toEpochMilli());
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
            case DRAINED -> WorkerView.State.DRAINED;
        };
    }
}
