package org.steelworks.data.clean.flow;

import java.util.function.Consumer;
import org.steelworks.core.reason.Reason;

/**
 * Receives progress a few times per MiB of input. Calls are never concurrent. They must return quickly and not throw.
 */
@FunctionalInterface
public interface ProgressListener {
    /** Ignores all events. */
    ProgressListener NONE = progress -> {};

    void progress(PrepareProgress progress);

    /** Called before any progress, with a notice about earlier work. */
    default void notice(Reason reason) {}

    /** Called before any progress, with a warning about the job's size. */
    default void warning(Reason reason) {}

    /** Creates a listener that passes notices and warnings to {@code print} and forwards updates to {@code progress}. */
    static ProgressListener of(Consumer<String> print, ProgressListener progress) {
        return new ProgressListener() {
            @Override
            public void progress(PrepareProgress update) {
                progress.progress(update);
            }

            @Override
            public void notice(Reason reason) {
                print.accept(reason.toString());
            }

            @Override
            public void warning(Reason reason) {
                print.accept("warning: " + reason);
            }
        };
    }

    /** Receives events about data nodes and their units. Never called for in-process runs. */
    default void node(NodeEvent event) {}

    /**
     * An event about a data node.
     *
     * @param node the node's address
     * @param reason a one-sentence description
     */
    record NodeEvent(EventType type, String node, Reason reason) {}

    /** The type of a node event. */
    enum EventType {
        JOINED,
        REFUSED,
        LOST,
        /** The node returned a unit, which will run elsewhere or later. This does not count as a failure. */
        MOVED,
        /** A unit failed on the node and will be retried. */
        FAILED
    }
}
