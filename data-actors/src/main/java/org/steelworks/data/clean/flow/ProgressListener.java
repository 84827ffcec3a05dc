package org.steelworks.data.clean.flow;

import java.util.function.Consumer;
import org.steelworks.core.reason.Reason;

/** Told of progress, one call at a time, a few times per MiB of input; must return soon and not throw. */
@FunctionalInterface
public interface ProgressListener {
    /** Tells nobody. */
    ProgressListener NONE = progress -> {};

    void progress(PrepareProgress progress);

    /** Comes before any progress: a warning about the size of the job, or what became of earlier work that is not resumed. */
    default void notice(Reason reason) {}

    /** A listener for a console, which prints the notices. */
    static ProgressListener of(Consumer<String> print, ProgressListener progress) {
        return new ProgressListener() {
            @Override
            public void progress(PrepareProgress now) {
                progress.progress(now);
            }

            @Override
            public void notice(Reason reason) {
                print.accept(reason.toString());
            }
        };
    }

    /**
     * What happened to a data node, which may get units, gets none for a reason, or is gone, or to a unit there; never told
     * of the own process.
     */
    default void node(NodeNews news) {}

    /**
     * What happened to a data node.
     *
     * @param node its address
     * @param reason a sentence
     */
    record NodeNews(What what, String node, Reason reason) {}

    /** Kinds of such news. */
    enum What {
        JOINED,
        REFUSED,
        LOST,
        /** A unit comes back from there, by no fault of its own, and is done elsewhere or later. */
        MOVED,
        /** A unit failed there and is tried again. */
        FAILED
    }
}
