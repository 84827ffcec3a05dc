package org.steelworks.ops.platform.child;

import org.steelworks.core.reason.Reason;

/** Receives a task's events in the process that submitted it. */
public interface TaskListener {
    TaskListener NONE = new TaskListener() {};

    /** Called when the task is queued because {@code running} tasks of its kind already run. */
    default void queued(int running) {}

    /** Called when the task leaves the queue and starts. */
    default void started() {}

    default void progress(Reason progress) {}

    /** Receives the values of {@link TaskProgress#sendPartialResult}, in order. */
    default void onPartialResult(Object value) {}

    /** Polled while the task waits or runs. */
    default boolean cancelled() {
        return false;
    }
}
