package org.steelworks.ops.jobs.train;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.core.job.RunCommand;

/**
 * Decides what a request to stop, pause or suspend does before the run's coordinator exists. After a failover, the
 * workers may hold steps that no checkpoint has. Only a coordinator can save those, so the start then continues.
 */
final class EarlyStop {
    /** How long after the start a stop waits for a node that can feed a run with unsaved steps. */
    static final Duration FEED_GRACE = Duration.ofSeconds(30);

    /** Whether the ledger has steps after the newest checkpoint. */
    enum Steps {
        UNKNOWN,
        SAVED,
        UNSAVED
    }

    private final Set<RunCommand> requests = new LinkedHashSet<>();
    private Steps steps = Steps.UNKNOWN;
    private boolean feedMissing;
    private boolean feedGraceOver;

    void onRequest(RunCommand request) {
        requests.add(request);
        dropImpossiblePause();
    }

    void onSteps(Steps found) {
        steps = found;
    }

    void onFeedMissing(boolean missing) {
        feedMissing = missing;
        dropImpossiblePause();
    }

    void onFeedGraceOver() {
        feedGraceOver = true;
    }

    /** The scheduler repeats the pause once the run can save. */
    private void dropImpossiblePause() {
        if (!canSave()) {
            requests.remove(new RunCommand.Pause());
        }
    }

    /** A coordinator needs the run's data, so unsaved steps cannot be saved while no node feeds the run. */
    boolean canSave() {
        return steps != Steps.UNSAVED || !feedMissing;
    }

    /** Whether the tasks that prepare the run are cancelled. A shutdown leaves unsaved steps to the next control node. */
    boolean cancelsTasks() {
        return requests.contains(new RunCommand.Suspend()) || (!requests.isEmpty() && steps == Steps.SAVED);
    }

    /** Whether the run ends now, instead of waiting for a node that feeds it. */
    boolean endsWaitForData() {
        return feedMissing && (cancelsTasks() || (feedGraceOver && !requests.isEmpty()));
    }

    /** The requests for the coordinator, in the order of their arrival. */
    List<RunCommand> requests() {
        return List.copyOf(requests);
    }
}
