package org.steelworks.ops.node.status;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.OverflowStrategy;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.typed.javadsl.ActorSource;

/** Reads a {@link StatusBoard}. */
record BoardSource(ActorRef<StatusBoard.Command> board, ActorSystem<?> system) implements ClusterStateSource {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int BUFFER = 2 * StatusBoard.KEPT_CHANGES;
    private static final String FULL = "full";

    /** Returns the marker that fails a subscriber's stream because there are too many subscribers. */
    static StatusChange full(long changeId) {
        return new StatusChange(changeId, StatusChange.Subject.RESET, FULL, null);
    }

    @Override
    public CompletionStage<ClusterSnapshot> snapshot() {
        return AskPattern.ask(board, StatusBoard.GetSnapshot::new, TIMEOUT, system.scheduler());
    }

    @Override
    public Source<StatusChange, NotUsed> changes(long after) {
        return ActorSource.<StatusChange>actorRef(
                        change -> false,
                        change -> change.name().equals(FULL)
                                ? Optional.of(new IllegalStateException("too many clients are subscribed to changes"))
                                : Optional.empty(),
                        BUFFER,
                        OverflowStrategy.fail().withLogLevel(Attributes.logLevelInfo()))
                .mapMaterializedValue(subscriber -> {
                    board.tell(new StatusBoard.Subscribe(after, subscriber));
                    return NotUsed.getInstance();
                });
    }

    @Override
    public CompletionStage<Boolean> dismiss(String node) {
        return AskPattern.ask(board, replyTo -> new StatusBoard.Dismiss(node, replyTo), TIMEOUT, system.scheduler());
    }
}
