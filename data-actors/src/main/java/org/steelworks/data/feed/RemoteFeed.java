package org.steelworks.data.feed;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.steelworks.data.plan.FeedRule;

/**
 * A proxy for one node that can feed a run. It has the node open the shards, forwards commands, and reports the node's
 * status. Requests are resent until they are answered.
 *
 * <p>This actor stops when the node terminates, and the node's supervisor stops after this actor does.
 */
final class RemoteFeed extends AbstractBehavior<RemoteFeed.Command> {
    /** The interval between pings to the supervisor. */
    static final Duration PING = Duration.ofMillis(500);

    /** After this much silence, another node may take over. It is well below the step timeout. */
    static final long SILENT_NS = 3_000_000_000L;

    /** Unanswered requests are resent after this many pings. */
    private static final int REPEAT = 4;

    /**
     * The resend interval, in pings, while the node opens the shards. That can take hours, and a request that lists
     * tens of thousands of shards is several megabytes.
     */
    private static final int REPEAT_TO_READER = 60;

    sealed interface Command permits Told, Tick, Serve, Add, Check {}

    private record Told(ShardSupervisor.Answer answer) implements Command {}

    private record Tick() implements Command {}

    /** Serves a generation, replacing any earlier one. */
    record Serve(ShardSupervisor.Serve order) implements Command {}

    /** Opens additional shards. The reply is forwarded to the parent. */
    record Add(ShardRequest.Added added) implements Command {}

    /** Rehashes a shard. The reply is forwarded to the parent. */
    record Check(ShardSupervisor.Check order) implements Command {}

    /** A message to the parent. */
    sealed interface News {
        ActorRef<Command> from();
    }

    /**
     * The node's current status.
     *
     * @param reason why the node lacks the shards or has failed, or empty
     * @param opened the node's open shards, or null until they are open
     */
    record Stands(
            ActorRef<Command> from,
            String node,
            FeedRule.Standing standing,
            String reason,
            ShardSupervisor.Opened opened)
            implements News {}

    /** The node's reply to {@link Add} or {@link Check}, or its hashing progress. */
    record Answered(ActorRef<Command> from, ShardSupervisor.Answer answer) implements News {}

    private final ActorRef<FeedHost.Command> host;
    private final FeedHost.Feed feed;
    private final ActorRef<News> parent;
    private final LongSupplier nanoClock;
    /** All additions that the node should have open. */
    private final Set<ShardRequest.Added> added = new LinkedHashSet<>();

    private final Set<ShardRequest.Added> unanswered = new LinkedHashSet<>();
    private String node;
    private FeedRule.Standing standing = FeedRule.Standing.ASKED;
    private ShardSupervisor.Opened opened;
    private ShardSupervisor.Serve serve;
    private ShardSupervisor.Check check;
    private long heardNs;
    private long tickedNs;
    private int ticks;
    /** The open request is not resent before this tick. */
    private int quietUntil;

    /**
     * @param node the name to use until the node reports its own
     * @param parent receives every status change
     */
    static Behavior<Command> create(
            ActorRef<FeedHost.Command> host,
            String node,
            ShardRequest request,
            long fence,
            ActorRef<News> parent,
            LongSupplier nanoClock) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new RemoteFeed(context, timers, host, node, request, fence, parent, nanoClock)));
    }

    private RemoteFeed(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            ActorRef<FeedHost.Command> host,
            String node,
            ShardRequest request,
            long fence,
            ActorRef<News> parent,
            LongSupplier nanoClock) {
        super(context);
        this.host = host;
        this.node = node;
        this.feed = new FeedHost.Feed(request, fence, context.messageAdapter(ShardSupervisor.Answer.class, Told::new));
        this.parent = parent;
        this.nanoClock = nanoClock;
        this.tickedNs = nanoClock.getAsLong();
        context.watch(host);
        host.tell(feed);
        timers.startTimerWithFixedDelay(new Tick(), PING);
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Told.class, this::onTold)
                .onMessage(Tick.class, this::onTick)
                .onMessage(Serve.class, this::onServe)
                .onMessage(Check.class, this::onCheck)
                .onMessage(Add.class, this::onAdd)
                .onSignal(Terminated.class, gone -> Behaviors.stopped())
                .build();
    }

    private Behavior<Command> onTold(Told told) {
        heardNs = nanoClock.getAsLong();
        ShardSupervisor.Answer answer = told.answer();
        if (answer instanceof ShardSupervisor.Opened now) {
            onOpened(now);
        } else if (answer instanceof ShardSupervisor.OpenFailed failed) {
            node = failed.node();
            stands(FeedRule.Standing.LACKS, failed.reason());
        } else if (answer instanceof ShardSupervisor.FeedFailed failed) {
            stands(FeedRule.Standing.BROKE, failed.reason());
        } else if (answer instanceof ShardSupervisor.Here here) {
            onHere(here);
        } else {
            if (answer instanceof ShardSupervisor.Added more) {
                unanswered.remove(more.added());
            } else if (answer instanceof ShardSupervisor.AddFailed failed) {
                unanswered.remove(failed.added());
            } else if (answer instanceof ShardSupervisor.Checked checked
                    && check != null
                    && checked.number() == check.number()) {
                check = null;
            }
            parent.tell(new Answered(getContext().getSelf(), answer));
        }
        return this;
    }

    private void onOpened(ShardSupervisor.Opened now) {
        boolean other = opened == null || !opened.supervisor().equals(now.supervisor());
        opened = now;
        node = now.node();
        if (other) {
            unanswered.addAll(added);
            sendAdditions();
            sendServe();
        }
        if (standing == FeedRule.Standing.ASKED || standing == FeedRule.Standing.SILENT) {
            stands(FeedRule.Standing.HAS, "");
        }
    }

    private void onHere(ShardSupervisor.Here here) {
        if (standing == FeedRule.Standing.ASKED) {
            quietUntil = ticks + REPEAT_TO_READER;
        }
        if (standing == FeedRule.Standing.SILENT) {
            stands(FeedRule.Standing.HAS, "");
        }
        if (serve != null && here.generation() < serve.generation()) {
            sendServe();
        }
    }

    private void stands(FeedRule.Standing now, String reason) {
        standing = now;
        quietUntil = 0;
        parent.tell(new Stands(getContext().getSelf(), node, now, reason, opened));
    }

    private Behavior<Command> onTick(Tick tick) {
        long now = nanoClock.getAsLong();
        if (now - tickedNs > SILENT_NS / 2) {
            // This process was paused, so the node's replies may still be queued.
            heardNs = now;
        }
        tickedNs = now;
        boolean asks = standing == FeedRule.Standing.ASKED || standing == FeedRule.Standing.SILENT;
        if (++ticks % REPEAT == 0) {
            if (asks && ticks >= quietUntil) {
                host.tell(feed);
            }
            sendAdditions();
            sendCheck();
        }
        if (opened != null) {
            opened.supervisor().tell(new ShardSupervisor.Ping());
            if (standing == FeedRule.Standing.HAS && now - heardNs > SILENT_NS) {
                stands(FeedRule.Standing.SILENT, "");
            }
        }
        return this;
    }

    private Behavior<Command> onServe(Serve order) {
        serve = order.order();
        sendServe();
        return this;
    }

    private void sendServe() {
        if (opened != null && serve != null) {
            opened.supervisor().tell(serve);
        }
    }

    private Behavior<Command> onCheck(Check asked) {
        check = asked.order();
        sendCheck();
        return this;
    }

    private void sendCheck() {
        if (check != null && standing == FeedRule.Standing.HAS) {
            opened.supervisor().tell(check);
        }
    }

    private Behavior<Command> onAdd(Add more) {
        added.add(more.added());
        unanswered.add(more.added());
        sendAdditions();
        return this;
    }

    private void sendAdditions() {
        if (opened != null) {
            unanswered.forEach(more -> opened.supervisor().tell(new ShardSupervisor.Add(more)));
        }
    }
}
