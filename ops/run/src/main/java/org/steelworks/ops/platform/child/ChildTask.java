package org.steelworks.ops.platform.child;

import java.io.IOException;

/**
 * Work for {@link ChildTasks}. Implement it as a record. The task and its result are copied between processes, so they may hold
 * records, collections and paths, but no lambdas, actor references or open files.
 *
 * @param <R> the result, which must be small
 */
public interface ChildTask<R> {
    /** Each kind has its own queue, so a short task never waits for a long one. */
    enum Kind {
        /** Short work for a client that waits for the response. */
        REQUEST,
        /** Work of any length for an accepted job. */
        JOB,
        /** The conversion of a model for a download. */
        EXPORT,
        /** One unit of a {@code prepare} job. */
        UNIT
    }

    Kind kind();

    /** What the task does, with the files that it reads, for error messages: {@code reading /data/chat.jsonl}. */
    String activity();

    /** Whether a cancellation may kill the task. Otherwise it can be cancelled only while it is queued. */
    default boolean killable() {
        return true;
    }

    R run(TaskProgress progress) throws IOException;
}
