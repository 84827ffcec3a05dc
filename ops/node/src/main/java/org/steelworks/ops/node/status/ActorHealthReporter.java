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
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.health.ActorStats;
import org.steelworks.core.health.CountedMailboxes;
import org.steelworks.ops.platform.health.ActorView;

/**
 * Reports the health of a node's actors to all status boards. It checks for changes twice a second, but reports mere
 * progress and small mailbox changes only every two seconds. A new board receives the latest state of every actor. A
 * stopped actor is reported once.
 */
public final class ActorHealthReporter extends AbstractBehavior<ActorHealthReporter.Command> {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final long PROGRESS_REPORT_INTERVAL_MS = 2_000;

    /** An actor counts as busy once a single message has taken this long. */
    private static final long BUSY_AFTER_MS = 1_000;

    /** Internal messages only: timer ticks and receptionist listings. */
    public sealed interface Command {}

    private record Tick() implements Command {}

    private record Boards(Set<ActorRef<StatusBoard.Command>> actors) implements Command {}

    private record Ended(ActorStats stats) implements Command {}

    private final String node;
    private final ActorHealth health;
    private final CountedMailboxes mailboxes;
    private final Map<ActorStats, ActorView> lastReported = new HashMap<>();
    private Set<ActorRef<StatusBoard.Command>> boards = Set.of();

    private ActorHealthReporter(ActorContext<Command> context, String node) {
        super(context);
        this.node = node;
        this.health = ActorHealth.of(context.getSystem());
        this.mailboxes = CountedMailboxes.ID.get(context.getSystem().classicSystem());
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, listing -> new Boards(listing.getServiceInstances(StatusBoard.KEY)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(StatusBoard.KEY, listings));
    }

    public static Behavior<Command> create(String node) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            timers.startTimerWithFixedDelay(new Tick(), POLL_INTERVAL);
            return new ActorHealthReporter(context, node);
        }));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Tick.class, this::onTick)
                .onMessage(Boards.class, this::onBoards)
                .onMessage(Ended.class, this::onEnded)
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
        for (ActorStats stats : health.all()) {
            ActorView before = lastReported.get(stats);
            if (before == null) {
                getContext().watchWith(stats.actor(), new Ended(stats));
            }
            ActorView view = view(stats, stateOfLiving(stats));
            if (shouldReport(before, view)) {
                lastReported.put(stats, view);
                report(view);
            }
        }
        return this;
    }

    private Behavior<Command> onEnded(Ended ended) {
        ActorStats stats = ended.stats();
        lastReported.remove(stats);
        if (health.remove(stats)) {
            report(view(stats, stats.hasFailed() ? ActorView.State.FAILED : ActorView.State.STOPPED));
            mailboxes.remove(stats.path());
        }
        return this;
    }

    private void report(ActorView view) {
        boards.forEach(board -> board.tell(new StatusBoard.ActorChanged(view)));
    }

    private static ActorView.State stateOfLiving(ActorStats stats) {
        if (stats.hasFailed()) {
            return ActorView.State.RESTARTING;
        }
        return stats.handlingMs() > BUSY_AFTER_MS ? ActorView.State.BUSY : ActorView.State.RUNNING;
    }

    private ActorView view(ActorStats stats, ActorView.State state) {
        return new ActorView(
                stats.path(),
                stats.role(),
                node,
                state,
                mailboxes.length(stats.path()),
                stats.restarts(),
                stats.lastMessageMs(),
                stats.lastFailure(),
                mailboxes.oldestMs(stats.path()),
                stats.handled(),
                stats.busySeconds(),
                stats.job(),
                stats.handlingMs());
    }

    private static boolean shouldReport(ActorView before, ActorView now) {
        if (before == null || before.state() != now.state() || before.restarts() != now.restarts()) {
            return true;
        }
        if (Math.abs(now.delayMs() - before.delayMs()) >= PROGRESS_REPORT_INTERVAL_MS) {
            return true;
        }
        boolean changed = before.mailbox() != now.mailbox() || before.progressMs() != now.progressMs();
        return (changed && now.progressMs() - before.progressMs() >= PROGRESS_REPORT_INTERVAL_MS)
                || Math.abs(now.mailbox() - before.mailbox()) > before.mailbox() / 2 + 1;
    }
}
