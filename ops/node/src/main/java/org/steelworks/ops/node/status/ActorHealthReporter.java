package org.steelworks.ops.node.status;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.ops.platform.health.ActorHealth;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.core.health.CountedMailboxes;

/**
 * Reports the health of a node's actors to all status boards. It checks for changes twice a second, but reports mere
 * progress and small mailbox changes only every two seconds. A new board receives the latest state of every actor. A
 * stopped actor is reported once.
 */
public final class ActorHealthReporter extends AbstractBehavior<ActorHealthReporter.Command> {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final long PROGRESS_REPORT_INTERVAL_MS = 2_000;

    /** Internal messages only: timer ticks and receptionist listings. */
    public sealed interface Command {}

    private record Tick() implements Command {}

    private record Boards(Set<ActorRef<StatusBoard.Command>> actors) implements Command {}

    private final ActorHealth health;
    private final CountedMailboxes mailboxes;
    private final Map<String, ActorView> lastReported = new HashMap<>();
    private Set<ActorRef<StatusBoard.Command>> boards = Set.of();

    private ActorHealthReporter(ActorContext<Command> context, ActorHealth health) {
        super(context);
        this.health = health;
        this.mailboxes = CountedMailboxes.ID.get(context.getSystem().classicSystem());
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, listing -> new Boards(listing.getServiceInstances(StatusBoard.KEY)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(StatusBoard.KEY, listings));
    }

    public static Behavior<Command> create(ActorHealth health) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Tick(), POLL_INTERVAL);
            return new ActorHealthReporter(context, health);
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Tick.class, this::onTick)
                .onMessage(Boards.class, this::onBoards)
                .build();
    }

    private Behavior<Command> onBoards(Boards next) {
        Set<ActorRef<StatusBoard.Command>> added = new HashSet<>(next.actors());
        added.removeAll(boards);
        for (ActorView view : lastReported.values()) {
            added.forEach(board -> board.tell(new StatusBoard.ActorChanged(view)));
        }
        boards = next.actors();
        return this;
    }

    private Behavior<Command> onTick(Tick tick) {
        health.statsByPath().forEach((path, stats) -> {
            ActorView view = stats.view(path, mailboxes.length(path), mailboxes.oldestMs(path));
            if (shouldReport(lastReported.get(path), view)) {
                lastReported.put(path, view);
                boards.forEach(board -> board.tell(new StatusBoard.ActorChanged(view)));
            }
            if (stats.stopped()) {
                health.statsByPath().remove(path, stats);
                mailboxes.remove(path);
                lastReported.remove(path);
            }
        });
        return this;
    }

    private static boolean shouldReport(ActorView before, ActorView now) {
        if (before == null || before.state() != now.state() || before.restarts() != now.restarts()) {
            return true;
        }
        boolean changed = before.mailbox() != now.mailbox() || before.progressMs() != now.progressMs();
        return (changed && now.progressMs() - before.progressMs() >= PROGRESS_REPORT_INTERVAL_MS)
                || Math.abs(now.mailbox() - before.mailbox()) > before.mailbox() / 2 + 1;
    }
}
