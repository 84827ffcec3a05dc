package org.steelworks.ops.platform.child;

import org.steelworks.core.reason.Reason;

/** A message from a task's process to its parent. */
sealed interface TaskMessage {
    record Activity(String text) implements TaskMessage {}

    record Progress(Reason reason) implements TaskMessage {}

    record PartialResult(Object value) implements TaskMessage {}

    record Note(String sentence) implements TaskMessage {}

    record Result(Object value) implements TaskMessage {}

    record Failure(Throwable thrown) implements TaskMessage {}

    enum Abort implements TaskMessage {
        MEMORY,
        STACK,
        RESULT_SIZE,
        /** Never sent by the child. The parent generates it when the child's output ends. */
        EXITED
    }
}
