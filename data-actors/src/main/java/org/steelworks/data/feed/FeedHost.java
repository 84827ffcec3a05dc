package org.steelworks.data.feed;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.id.RunId;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.data.shard.ShardCopies;

/**
 * Serves training data from one node, with one {@link ShardSupervisor} per run. {@link Feed} is idempotent.
 *
 * <p>Each run has one requester at a time. A new requester replaces the current one unless its fencing number is lower,
 * and the old supervisor is stopped first. A supervisor also stops when its requester terminates, after a grace period
 * if the requester was remote.
 */
public final class FeedHost extends AbstractBehavior<FeedHost.Command> {
    /** The receptionist key of the hosts on nodes with the role {@code data}. */
    public static final ServiceKey<Command> KEY = ServiceKey.create(Command.class, "feed-hosts");

    /** A safety limit, far above the expected number of concurrent runs. */
    static final int MAX_RUNS = 64;

    /** Workers keep training, and need data, while another control node takes over their run. */
    private static final Duration FAILOVER_GRACE = Duration.ofMinutes(1);

    /** A message to a host. */
    public sealed interface Command permits Feed, SupervisorStopped, RequesterTerminated {}

    /**
     * Opens the shards of a run and sends the outcome to {@code replyTo}.
     *
     * @param fence the fencing number of the requester's scheduler. Requests from older schedulers are rejected.
     */
    public record Feed(ShardRequest request, long fence, ActorRef<ShardSupervisor.Answer> replyTo)
            implements Command, WireMessage {}

    private record SupervisorStopped(RunId run) implements Command {}

    private record RequesterTerminated(RunId run, ActorRef<ShardSupervisor.Answer> requester) implements Command {}

    private static final class HostedRun {
        private final ActorRef<ShardSupervisor.Command> supervisor;
        private final ActorRef<ShardSupervisor.Answer> requester;
        private long fence;
        /** The request to serve once the current supervisor, which is already stopping, has terminated. */
        private Feed pendingRequest;

        private boolean stopping;
        /** Whether the requester has terminated. */
        private boolean requesterTerminated;

        HostedRun(ActorRef<ShardSupervisor.Command> supervisor, Feed feed) {
            this.supervisor = supervisor;
            this.requester = feed.replyTo();
            this.fence = feed.fence();
        }

        void stop(String reason) {
            if (!stopping) {
                stopping = true;
                supervisor.tell(new ShardSupervisor.Stop(reason));
            }
        }
    }

    private final FeedAgent agent;
    private final ShardCopies copies;
    private final String node;
    private final Map<RunId, HostedRun> runs = new HashMap<>();

    /**
     * Creates a host.
     *
     * @param agent the node's feed agent, which outlives the actor
     * @param copies locates the shards on this node
     * @param node the node's name
     * @param register whether to register with the receptionist and serve any run in the cluster
     */
    public static Behavior<Command> create(FeedAgent agent, ShardCopies copies, String node, boolean register) {
        return Behaviors.setup(context -> new FeedHost(context, agent, copies, node, register));
    }

    private FeedHost(
            ActorContext<Command> context, FeedAgent agent, ShardCopies copies, String node, boolean register) {
        super(context);
        this.agent = agent;
        this.copies = copies;
        this.node = node;
        if (register) {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
        }
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Feed.class, this::onFeed)
                .onMessage(SupervisorStopped.class, this::onSupervisorStopped)
                .onMessage(RequesterTerminated.class, this::onRequesterTerminated)
                .build();
    }

    private Behavior<Command> onFeed(Feed feed) {
        RunId run = feed.request().run();
        HostedRun current = runs.get(run);
        if (current == null) {
            startSupervisor(feed);
        } else if (current.requester.equals(feed.replyTo()) && !current.stopping) {
            current.supervisor.tell(new ShardSupervisor.Open(feed.request(), feed.replyTo()));
        } else if (feed.fence() < current.fence && (!current.requesterTerminated || current.pendingRequest != null)) {
            refuse(feed, "the run is being fed for a newer coordinator");
        } else {
            current.fence = feed.fence();
            current.pendingRequest = feed;
            current.stop("the run is being fed for another coordinator");
        }
        return this;
    }

    private void refuse(Feed feed, String reason) {
        feed.replyTo().tell(new ShardSupervisor.OpenFailed(feed.request().run(), node, reason));
    }

    private void startSupervisor(Feed feed) {
        RunId run = feed.request().run();
        if (runs.values().stream().filter(hosted -> !hosted.requesterTerminated).count() >= MAX_RUNS) {
            refuse(feed, "it feeds " + MAX_RUNS + " runs already, which is its limit");
            return;
        }
        ActorRef<ShardSupervisor.Command> supervisor = getContext()
                .spawnAnonymous(
                        ActorHealth.monitored("feed", run.value(), ShardSupervisor.create(agent, copies, node)),
                        ActorHealth.blockingProps());
        getContext().watchWith(supervisor, new SupervisorStopped(run));
        getContext().watchWith(feed.replyTo(), new RequesterTerminated(run, feed.replyTo()));
        runs.put(run, new HostedRun(supervisor, feed));
        supervisor.tell(new ShardSupervisor.Open(feed.request(), feed.replyTo()));
    }

    private Behavior<Command> onSupervisorStopped(SupervisorStopped stopped) {
        HostedRun ended = runs.remove(stopped.run());
        getContext().unwatch(ended.requester);
        if (!ended.stopping) {
            ended.requester.tell(new ShardSupervisor.FeedFailed(
                    stopped.run(), "its supervisor ended unexpectedly, see the log of " + node));
        }
        if (ended.pendingRequest != null) {
            startSupervisor(ended.pendingRequest);
        }
        return this;
    }

    private Behavior<Command> onRequesterTerminated(RequesterTerminated gone) {
        HostedRun current = runs.get(gone.run());
        if (current == null || !current.requester.equals(gone.requester())) {
            return this;
        }
        if (!current.requesterTerminated && gone.requester().path().address().hasGlobalScope()) {
            current.requesterTerminated = true;
            getContext().scheduleOnce(FAILOVER_GRACE, getContext().getSelf(), gone);
        } else {
            current.stop("its coordinator is gone");
        }
        return this;
    }
}
