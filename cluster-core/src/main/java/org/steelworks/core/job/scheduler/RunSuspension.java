package org.steelworks.core.job.scheduler;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobScheduler.Command;
import org.steelworks.core.job.JobScheduler.Internal;
import org.steelworks.core.job.RunCommand;

/**
 * The scheduler's part in the shutdown of its node: see {@link JobScheduler.Suspend}. It owns the requests that wait for
 * the runs to end. A suspension that has begun never ends. Runs in the scheduler's actor.
 */
final class RunSuspension {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    record TimedOut() implements Internal {}

    private final ActiveRuns runs;
    private final TimerScheduler<Command> timers;
    private final List<ActorRef<JobAnswer>> requesters = new ArrayList<>();
    private boolean begun;

    RunSuspension(ActiveRuns runs, TimerScheduler<Command> timers) {
        this.runs = runs;
        this.timers = timers;
    }

    /** Whether no run may start any more. */
    boolean hasBegun() {
        return begun;
    }

    void onRequest(JobScheduler.Suspend request) {
        requesters.add(request.replyTo());
        if (!begun) {
            begun = true;
            runs.liveJobs().forEach(job -> runs.tell(job, new RunCommand.Suspend()));
        }
        timers.startSingleTimer(new TimedOut(), TIMEOUT);
    }

    /** Answers the waiting requests with the jobs that still run. */
    void answer() {
        requesters.forEach(replyTo -> replyTo.tell(new JobAnswer.Suspended(runs.liveJobs())));
        requesters.clear();
    }
}
