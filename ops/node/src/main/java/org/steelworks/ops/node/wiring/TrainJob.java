package org.steelworks.ops.node.wiring;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.RunInputCopies;

/**
 * The job of an embedded node, identified by its number of steps. A restarted node finds the job in its journal and
 * resumes it with the current recipe, whose workers and folders may differ. Extending a run beyond its last step
 * creates a new job in the same folder. A job that trained no step is replaced, so any of its settings may change.
 */
public final class TrainJob {
    /** A folder without steps has at most one job for each step count that was tried in it. */
    private static final int PAGE_SIZE = 200;

    private final LocalNode node;
    private final String key;
    private final String recipe;
    private final String recipeName;
    private final Path dir;
    private final int workers;

    /**
     * @param recipe the resolved recipe text, with absolute paths
     * @param steps the recipe's number of steps
     */
    public TrainJob(LocalNode node, String recipe, long steps, String recipeName, Path dir, int workers) {
        this.node = node;
        this.key = "embedded-" + steps;
        this.recipe = recipe;
        this.recipeName = recipeName;
        this.dir = dir;
        this.workers = workers;
    }

    /**
     * Submits the job or resumes the existing one, and follows it until it ends.
     *
     * @throws IllegalArgumentException if the job is refused, for example because the existing job has different
     *     hyperparameters
     */
    public JobView run(JobFollower.Listener listener) throws InterruptedException {
        JobFollower follower = new JobFollower(node, dir, listener);
        if (!RunInputCopies.hasStarted(dir)) {
            deleteJobsWithoutSteps();
        }
        JobView job = reviseOrSubmit();
        if (job.state() == JobState.STOPPED
                || job.state() == JobState.FAILED
                || (job.state() == JobState.SUCCEEDED && job.trust().isRepairable())) {
            JobView toResume = job;
            job = accepted(node.ask(replyTo -> new JobScheduler.Resume(toResume.id(), replyTo)));
        }
        if (workers > 0 && !job.state().ended()) {
            JobView scaled = job;
            accepted(node.ask(replyTo -> new JobScheduler.Scale(scaled.id(), workers, null, replyTo)));
        }
        return follower.follow(job.id());
    }

    /**
     * Like {@link #run}, but on SIGINT or SIGTERM the run saves its last decided step, so that it can be resumed. It
     * does the same if the node can no longer start workers.
     *
     * @param console receives progress messages
     * @throws ShutdownSignals.ShutdownRequested after a signal
     * @throws NodeFailure if the node can no longer start workers
     */
    public JobView runUntilSignal(JobFollower.Listener listener, Consumer<String> console) throws InterruptedException {
        try (ShutdownSignals signals = ShutdownSignals.install()) {
            try {
                return run(new UntilStop(listener, signals, node));
            } catch (ShutdownSignals.ShutdownRequested shutdown) {
                node.suspend(console);
                throw shutdown;
            } catch (NodeBroken broken) {
                node.suspend(console);
                throw new NodeFailure(
                        "the run stopped: " + broken.getMessage() + ". Then resume with --resume", broken);
            }
        }
    }

    private static final class NodeBroken extends RuntimeException {
        NodeBroken(String reason) {
            super(reason);
        }
    }

    /** Delegates to a listener, and throws once a signal has arrived or the node is broken. */
    private record UntilStop(JobFollower.Listener listener, ShutdownSignals signals, LocalNode node)
            implements JobFollower.Listener {
        @Override
        public void replayHistory(JsonNode metrics) {
            listener.replayHistory(metrics);
        }

        @Override
        public void step(JsonNode metrics) {
            listener.step(metrics);
        }

        @Override
        public void event(JsonNode event) {
            listener.event(event);
        }

        @Override
        public void state(JobView job) {
            listener.state(job);
            if (!job.state().ended()) {
                signals.throwIfSignalled();
                node.breakdown().ifPresent(reason -> {
                    throw new NodeBroken(reason);
                });
            }
        }
    }

    private void deleteJobsWithoutSteps() {
        if (node.ask(replyTo -> new JobScheduler.ListJobs(null, PAGE_SIZE, replyTo))
                instanceof JobAnswer.Listed listed) {
            for (JobView job : listed.jobs()) {
                if (job.state().ended() && job.step() == 0 && job.dir().equals(dir.toString())) {
                    accepted(node.ask(replyTo -> new JobScheduler.Delete(job.id(), false, replyTo)));
                }
            }
        }
    }

    private JobView reviseOrSubmit() {
        String folder = dir.toString();
        JobAnswer existing =
                node.ask(replyTo -> new JobScheduler.Revise(key, recipe, recipeName, folder, folder, replyTo));
        if (!(existing instanceof JobAnswer.Refused refused && refused.cause() == JobAnswer.Cause.NOT_FOUND)) {
            return accepted(existing);
        }
        String name = dir.getFileName().toString();
        return accepted(node.ask(
                replyTo -> new JobScheduler.Submit(key, recipe, recipeName, folder, folder, name, 0, null, replyTo)));
    }

    private static JobView accepted(JobAnswer answer) {
        if (answer instanceof JobAnswer.Accepted accepted) {
            return accepted.job();
        }
        if (answer instanceof JobAnswer.Refused refused) {
            throw new IllegalArgumentException(refused.reason() + ". " + refused.hint());
        }
        throw new IllegalStateException("the job scheduler answered " + answer);
    }
}
