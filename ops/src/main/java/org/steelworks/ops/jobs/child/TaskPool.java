package org.steelworks.ops.jobs.child;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The processes for one kind of task. It limits how many work at a time, and keeps an idle one for the next task. Thread-safe. */
final class TaskPool {
    private static final long IDLE_MINUTES = 5;

    private final TaskSettings limits;
    /** The first {@code limits.parallel()} of these may run. */
    private final List<Thread> callers = new ArrayList<>();

    /** Completed by the task that takes the process. */
    private CompletableFuture<Void> idleTimer;

    private TaskProcess idle;

    TaskPool(TaskSettings limits) {
        this.limits = limits;
    }

    <R> R run(ChildTask<R> task, TaskListener listener) throws IOException {
        try {
            awaitTurn(task, listener);
            TaskProcess process = take();
            try {
                return process.run(task, listener);
            } finally {
                if (!process.isReusable() || !keep(process)) {
                    process.kill();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(task.activity() + " was interrupted");
        } finally {
            leave();
        }
    }

    private synchronized void awaitTurn(ChildTask<?> task, TaskListener listener) throws InterruptedException {
        callers.add(Thread.currentThread());
        if (callers.size() > limits.parallel()) {
            listener.queued(limits.parallel());
        }
        ChildTasks.requireWanted(task, listener);
        while (callers.indexOf(Thread.currentThread()) >= limits.parallel()) {
            wait(TaskProcess.POLL_MS);
            ChildTasks.requireWanted(task, listener);
        }
    }

    private synchronized void leave() {
        callers.remove(Thread.currentThread());
        notifyAll();
    }

    private synchronized TaskProcess take() throws IOException {
        TaskProcess process = idle;
        idle = null;
        if (process != null) {
            if (idleTimer.complete(null) && process.isReusable()) {
                return process;
            }
            process.kill();
        }
        return new TaskProcess(limits);
    }

    private synchronized boolean keep(TaskProcess process) {
        if (idle != null) {
            return false;
        }
        idle = process;
        idleTimer = new CompletableFuture<Void>().orTimeout(IDLE_MINUTES, TimeUnit.MINUTES);
        var unused = idleTimer.exceptionallyAsync(expired -> {
            process.kill();
            return null;
        });
        return true;
    }
}
