package org.steelworks.ops.platform.child;

import org.steelworks.core.reason.Reason;

/** Follows a task in the process that asked for it. */
public interface TaskListener {
    TaskListener NONE = new TaskListener() {};

    /** The task has to wait, because so many of its kind are running. */
    default void queued(int running) {}

    /** The task has its turn. */
    default void started() {}

    default void progress(Reason progress) {}

    /** Receives the values of {@link TaskProgress#part}, in order. */
    default void part(Object value) {}

    /** Polled while the task waits or runs. */
    default boolean cancelled() {
        return false;
    }
}
