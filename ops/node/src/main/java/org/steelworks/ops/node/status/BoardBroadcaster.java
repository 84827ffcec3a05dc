package org.steelworks.ops.node.status;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/**
 * Broadcasts a node's updates to all status boards. A new board receives the latest status of the node and of each
 * worker, and the recent events.
 */
public final class BoardBroadcaster extends AbstractBehavior<BoardBroadcaster.Command> {
    private static final int MAX_EVENTS = 100;

    public sealed interface Command {}

    /** Broadcasts an update. */
    public record Broadcast(StatusBoard.Update update) implements Command {}

    private record Boards(Set<ActorRef<StatusBoard.Command>> actors) implements Command {}

    private final Map<String, StatusBoard.Update> latestUpdates = new HashMap<>();
    private final RecentEvents events = new RecentEvents(MAX_EVENTS);
    private Set<ActorRef<StatusBoard.Command>> boards = Set.of();

    private BoardBroadcaster(ActorContext<Command> context) {
        super(context);
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, listing -> new Boards(listing.getServiceInstances(StatusBoard.KEY)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(StatusBoard.KEY, listings));
    }

    /** Creates the actor. Each node runs one. */
    public static Behavior<Command> create() {
        return Behaviors.setup(BoardBroadcaster::new);
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Broadcast.class, this::onBroadcast)
                .onMessage(Boards.class, this::onBoards)
                .build();
    }

    private Behavior<Command> onBroadcast(Broadcast broadcast) {
        StatusBoard.Update update = broadcast.update();
        if (update instanceof StatusBoard.WorkerChanged changed) {
            latestUpdates.put(changed.worker().id(), update);
        } else if (update instanceof StatusBoard.NodeRead) {
            latestUpdates.put("", update);
        } else if (update instanceof StatusBoard.DutiesRead) {
            latestUpdates.put("duties", update);
        } else if (update instanceof StatusBoard.RunHappened eventUpdate) {
            events.add(eventUpdate.event());
        }
        boards.forEach(board -> board.tell(update));
        return this;
    }

    private Behavior<Command> onBoards(Boards next) {
        Set<ActorRef<StatusBoard.Command>> added = new HashSet<>(next.actors());
        added.removeAll(boards);
        for (ActorRef<StatusBoard.Command> board : added) {
            latestUpdates.values().forEach(board::tell);
            List<RunEvent> recent = new ArrayList<>(events.newestFirst());
            Collections.reverse(recent);
            recent.forEach(event -> board.tell(new StatusBoard.RunHappened(event)));
        }
        boards = next.actors();
        return this;
    }
}
