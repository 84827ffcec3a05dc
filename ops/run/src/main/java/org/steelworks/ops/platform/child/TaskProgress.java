package org.steelworks.ops.platform.child;

import org.slf4j.LoggerFactory;
import org.steelworks.core.reason.Reason;

/** Lets a running task report to its caller. */
public interface TaskProgress {
    /** Replaces {@link ChildTask#activity}, so that a failure names the file that was being read. */
    void activity(String activity);

    /** Reports progress. Throws a {@code CancellationException} if the task has to stop. */
    void report(Reason progress);

    /** Sends a value to {@link TaskListener#onPartialResult} ahead of the result. */
    void sendPartialResult(Object value);

    /** Writes a sentence to the node's log. */
    default void note(String message) {
        LoggerFactory.getLogger(TaskProgress.class).info("{}", message);
    }
}
