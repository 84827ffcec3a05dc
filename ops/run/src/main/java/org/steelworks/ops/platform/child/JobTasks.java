package org.steelworks.ops.platform.child;

import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Runs a job's start-up tasks, and reports their progress to the scheduler as the job's waiting reason. Thread-safe.
 */
public final class JobTasks implements TaskListener {
    private final ChildTasks tasks;
    private final ActorRef<RunUpdate> scheduler;
    private Reason lastReported = Reason.NONE;
    private volatile boolean cancelled;
    private volatile Consumer<Object> partialResultConsumer = part -> {};

    public JobTasks(ActorSystem<?> node, RunRequest job) {
        this.tasks = ChildTasks.of(node);
        this.scheduler = job.replyTo();
    }

    public <R> CompletableFuture<R> start(ChildTask<R> task) {
        return tasks.start(task, this).whenComplete((result, failure) -> progress(Reason.NONE));
    }

    /**
     * Blocks until the task has ended, and passes its partial results to the receiver. Only one such task may run at a
     * time.
     */
    public <R> R run(ChildTask<R> task, Consumer<Object> receiver) throws IOException {
        partialResultConsumer = receiver;
        try {
            return tasks.run(task, this);
        } finally {
            partialResultConsumer = part -> {};
            progress(Reason.NONE);
        }
    }

    @Override
    public void onPartialResult(Object value) {
        partialResultConsumer.accept(value);
    }

    /** Cancels the current task and all later ones. */
    public void cancel() {
        cancelled = true;
    }

    /** Whether a task failed because of {@link #cancel}. */
    public boolean isCancellation(Throwable failure) {
        return cancelled
                && failure != null
                && (failure instanceof CancellationException || isCancellation(failure.getCause()));
    }

    @Override
    public boolean cancelled() {
        return cancelled;
    }

    @Override
    public void queued(int running) {
        progress(ReasonCode.PREPARATION_QUEUED.of(running));
    }

    @Override
    public void started() {
        progress(Reason.NONE);
    }

    @Override
    public synchronized void progress(Reason progress) {
        if (!cancelled && !progress.equals(lastReported)) {
            lastReported = progress;
            scheduler.tell(new RunUpdate.Waiting(progress));
        }
    }
}
