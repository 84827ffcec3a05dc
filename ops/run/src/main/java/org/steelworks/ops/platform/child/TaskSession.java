package org.steelworks.ops.platform.child;

import java.io.IOException;

/**
 * A process that is reserved for tasks that share state in it, such as open files. Thread-safe.
 *
 * @param <F> the result of its first task
 */
public final class TaskSession<F> implements AutoCloseable {
    private final F result;
    private final TaskPool pool;
    /** Null if tasks run in the caller's process. */
    private final TaskProcess process;

    private boolean closed;

    TaskSession(F result, TaskPool pool, TaskProcess process) {
        this.result = result;
        this.pool = pool;
        this.process = process;
    }

    public F result() {
        return result;
    }

    public synchronized <R> R run(ChildTask<R> task) throws IOException {
        if (closed) {
            throw new IOException(task.activity() + " failed because its files were closed: try again");
        }
        return process == null ? ChildTasks.IN_PROCESS.run(task) : process.run(task, TaskListener.NONE);
    }

    @Override
    public synchronized void close() {
        if (!closed && process != null) {
            pool.release(process);
        }
        closed = true;
    }
}
