package org.steelworks.core.run;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;

/**
 * Decides what the scheduler's commands do before a run's coordinator exists. After a failover, the workers may hold
 * steps that no checkpoint has. Only a coordinator can save those, so a request to stop or pause then waits for it.
 * Confined to the launcher's thread.
 */
public final class RunStart {
    /** How long after the start a stop waits for a node that can feed a run with unsaved steps. */
    public static final Duration FEED_GRACE = Duration.ofSeconds(30);

    /** The effects of the decisions. */
    public interface Port {
        /** Cancels the tasks that prepare the run. If one was running, {@link #onCancelled} follows. */
        void cancelTasks();

        /** Returns the step of the newest checkpoint, or 0. */
        long newestCheckpoint();

        void report(RunUpdate update);
    }

    private enum Stage {
        /** The folder is being prepared. Encoding and a reference pass can take hours. */
        PREPARING,
        OPENING_DATA,
        COORDINATED,
        ENDED
    }

    private enum Steps {
        UNKNOWN,
        SAVED,
        UNSAVED
    }

    private final Port port;
    private final Set<RunCommand> endRequests = new LinkedHashSet<>();
    private final Map<Class<?>, RunCommand> settings = new LinkedHashMap<>();
    private Stage stage = Stage.PREPARING;
    private Steps steps = Steps.UNKNOWN;
    private Consumer<RunCommand> coordinator;

    private boolean feedMissing;
    private boolean feedGraceOver;

    public RunStart(Port port) {
        this.port = port;
    }

    /** Whether the run has ended without a coordinator. */
    public boolean hasEnded() {
        return stage == Stage.ENDED;
    }

    /** Handles any command except a data change. */
    public void onCommand(RunCommand command) {
        if (stage == Stage.COORDINATED) {
            coordinator.accept(command);
        } else if (command instanceof RunCommand.Setting) {
            settings.put(command.getClass(), command);
        } else if (command instanceof RunCommand.Abandon abandon) {
            port.cancelTasks();
            end(() -> new RunUpdate.Failed(0, abandon.reason()));
        } else {
            endRequests.add(command);
            decide();
        }
    }

    /** @param unsaved whether the ledger has steps after the newest checkpoint */
    public void onSteps(boolean unsaved) {
        steps = unsaved ? Steps.UNSAVED : Steps.SAVED;
        decide();
    }

    public void onPrepared() {
        stage = stage == Stage.PREPARING ? Stage.OPENING_DATA : stage;
    }

    public void onFeedMissing(boolean missing) {
        boolean couldSave = canSave();
        feedMissing = missing;
        if (isStarting() && canSave() != couldSave) {
            port.report(new RunUpdate.Limits(Integer.MAX_VALUE, canSave()));
        }
        decide();
    }

    public void onFeedGraceOver() {
        feedGraceOver = true;
        decide();
    }

    public void onCancelled() {
        end(() -> new RunUpdate.Stopped(port.newestCheckpoint()));
    }

    public void onFailed(String reason) {
        end(() -> new RunUpdate.Failed(0, reason));
    }

    /** Passes the commands that have waited, and all later ones, to the coordinator. */
    public void onCoordinator(Consumer<RunCommand> started) {
        if (!isStarting()) {
            throw new IllegalStateException("a run cannot start its coordinator in stage " + stage);
        }
        stage = Stage.COORDINATED;
        coordinator = started;
        settings.values().forEach(started);
        endRequests.forEach(started);
    }

    /** Whether the run ends without a coordinator. A shutdown leaves unsaved steps to the next control node. */
    public boolean isCancelled() {
        return isSuspended() || (!endRequests.isEmpty() && steps == Steps.SAVED);
    }

    private void decide() {
        if (!isStarting()) {
            return;
        }
        if (!canSave()) {
            // The scheduler repeats the pause once the run can save.
            endRequests.remove(new RunCommand.Pause());
        }
        if (isCancelled()) {
            port.cancelTasks();
        }
        boolean givesUpFeed = feedMissing && (isCancelled() || (feedGraceOver && !endRequests.isEmpty()));
        if (givesUpFeed || (isSuspended() && stage == Stage.PREPARING)) {
            onCancelled();
        }
    }

    private void end(Supplier<RunUpdate> result) {
        if (isStarting()) {
            stage = Stage.ENDED;
            port.report(result.get());
        }
    }

    private boolean isStarting() {
        return stage == Stage.PREPARING || stage == Stage.OPENING_DATA;
    }

    private boolean isSuspended() {
        return endRequests.contains(new RunCommand.Suspend());
    }

    /** A coordinator needs the run's data, so unsaved steps cannot be saved while no node feeds the run. */
    private boolean canSave() {
        return steps != Steps.UNSAVED || !feedMissing;
    }
}
