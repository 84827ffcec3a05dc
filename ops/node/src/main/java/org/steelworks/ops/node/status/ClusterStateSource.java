package org.steelworks.ops.node.status;

import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** Provides the state of the cluster to the dashboard and the API. Thread-safe. */
public interface ClusterStateSource {
    /** Returns the current state. The result fails after a timeout of a few seconds. */
    CompletionStage<ClusterSnapshot> snapshot();

    /** Streams the changes with ids greater than {@code after}. The stream fails if its consumer is too slow. */
    Source<StatusChange, NotUsed> changes(long after);

    /** Stops listing a missing node, on all control nodes. Completes with false if no node of that name is missing. */
    CompletionStage<Boolean> dismiss(String node);
}
