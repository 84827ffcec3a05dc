package org.steelworks.data.feed;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.plan.FeedRule;
import org.steelworks.data.plan.FeedRule.NodeStatus;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardDamage;
import org.steelworks.data.shard.ShardListing;

/**
 * Chooses the node that feeds a run, and fails over if that node goes silent, leaves or fails. Each incarnation of a
 * run's coordinator has one feeder.
 *
 * <p>All data nodes are asked to open the shards, and {@link FeedRule} picks one. Every node sends identical blocks, so
 * an unnecessary failover is harmless. Nodes that lacked shards may have received them since. They are therefore
 * retried periodically while the run has no feed, and once more before the run fails.
 *
 * <p>The owner receives {@link Ready} once. Only {@link Waits} and {@link Failed} can precede it. After {@link Moved},
 * the next generation must use the new source. {@link Failed} and {@link Damaged} are final.
 */
public final class RunFeeder extends AbstractBehavior<RunFeeder.Command> {
    /** The time that data nodes get to rejoin after a control node restarts. */
    static final long REJOIN_WAIT_S = 15;

    /** How long a newly started coordinator waits for a node that has the shards. */
    static final long SHARD_WAIT_NS = 60_000_000_000L;

    /** The interval for retrying nodes that lack the shards, while the run has no feed. */
    static final long RETRY_INTERVAL_NS = 15_000_000_000L;

    /** The maximum time for several control nodes to form a cluster, after which runs start immediately. */
    private static final long CLUSTER_FORMATION_S = 90;
    /**
     * The time to discover the data nodes of a new cluster. Without this wait, the coordinator's node would feed the
     * run, and losing that node would pause it.
     */
    private static final long DISCOVERY_WAIT_NS = 2_000_000_000L;

    private static final Duration TICK = Duration.ofSeconds(1);

    /** A message to the feeder. */
    public sealed interface Command permits Serve, Offer, Keep, Check, Hosts, ChildEvent, Gone, Tick {}

    /** Serves this generation. */
    public record Serve(ShardSupervisor.Serve order) implements Command {}

    /**
     * Opens shards that may be added to the run. Send one offer at a time. The reply is {@link Offered} or
     * {@link NotOffered}.
     */
    public record Offer(ShardRequest.Added added) implements Command {}

    /** Adds the last offered shards to the run. */
    public record Keep(ShardRequest.Added added, List<ListedShard> shards) implements Command {}

    /**
     * Verifies a shard's checksum again. Send one check at a time. The reply is sent only if the shard is intact.
     *
     * @param nodes additional nodes that verify their copy if they still have it open; the serving node always does
     */
    public record Check(String sha256, Set<String> nodes, long bytesPerSecond, ActorRef<Intact> replyTo)
            implements Command {}

    /** The answer to {@link Check}. */
    public record Intact(String sha256) {}

    private record Hosts(Set<ActorRef<FeedHost.Command>> present) implements Command {}

    private record ChildEvent(RemoteFeed.Event news) implements Command {}

    private record Gone(ActorRef<RemoteFeed.Command> child) implements Command {}

    private record Tick() implements Command {}

    /** A message to the owner. */
    public sealed interface Report {}

    /**
     * The node that feeds the run.
     *
     * @param endpoint where workers send their requests
     * @param own whether it is the coordinator's node
     * @param reason why this node was chosen
     * @param repaired damage that the node found in the shards in the past
     */
    public record Source(Endpoint endpoint, boolean own, Reason reason, String node, List<ShardDamage> repaired) {}

    /** The run can start or resume with these shards. */
    public record Ready(ShardListing listing, Source source) implements Report {}

    /** Another node will feed the run, starting with the next generation that uses its endpoint. */
    public record Moved(Source source) implements Report {}

    /** Why the run currently has no feed. An empty reason means that the wait is over. */
    public record Waits(Reason reason) implements Report {}

    /** No node can serve the run's data. The failure is permanent. */
    public record Failed(String reason) implements Report {}

    /** A node may have sent wrong blocks. No other node takes over, because the run must roll back. */
    public record Damaged(String node, ShardDamage damage) implements Report {}

    /** The offered shards are open and may be added. */
    public record Offered(ShardRequest.Added added, List<ListedShard> shards, List<PackedWith> packed)
            implements Report {}

    /** The offered shards could not be opened. */
    public record NotOffered(ShardRequest.Added added, String reason) implements Report {}

    /**
     * The coordinator's node.
     *
     * @param host the fallback if no data node can feed the run
     * @param name the node's name
     * @param joinable whether other nodes may join its cluster
     */
    public record OwnNode(ActorRef<FeedHost.Command> host, String name, boolean joinable) {}

    /** The state of one candidate node. */
    private static final class Candidate {
        private final ActorRef<FeedHost.Command> host;
        private final boolean own;
        /** The number of additions already included in the node's initial request. */
        private final int initialAdditions;

        private final Map<ShardRequest.Added, ShardSupervisor.Answer> answers = new HashMap<>();
        private RemoteFeed.Status status;
        private Reason hashing;
        private long checkRequested;
        private long checkPassed;

        Candidate(ActorRef<FeedHost.Command> host, boolean own, int initialAdditions, RemoteFeed.Status status) {
            this.host = host;
            this.own = own;
            this.initialAdditions = initialAdditions;
            this.status = status;
        }
    }

    private final long fence;
    private final OwnNode own;
    private final ActorRef<Report> owner;
    private final LongSupplier nanoClock;
    private final ActorRef<RemoteFeed.Event> events;
    private final long startNs;
    private final Map<ActorRef<RemoteFeed.Command>, Candidate> candidates = new LinkedHashMap<>();
    private final Set<ActorRef<FeedHost.Command>> asked = new HashSet<>();
    private final List<Keep> additions = new ArrayList<>();
    private ShardRequest request;
    private ActorRef<RemoteFeed.Command> ownChild;
    private ActorRef<RemoteFeed.Command> current;
    private Reason failoverReason = Reason.NONE;
    private Reason waits = Reason.NONE;
    private ShardSupervisor.Serve serve;
    private ShardRequest.Added pendingOffer;
    private Check pendingCheck;
    private long checks;
    private boolean listed;
    private boolean ready;
    private boolean over;
    /** When the nodes were last retried. */
    private long lastRetryNs;

    /** Whether replies to a periodic retry are pending. */
    private boolean retryPending;

    /** Whether the final retry before failing has been made. */
    private boolean finalRetryDone;

    /**
     * Creates a feeder.
     *
     * @param fence the fencing number of the scheduler that started the coordinator
     */
    public static Behavior<Command> create(ShardRequest request, long fence, OwnNode own, ActorRef<Report> owner) {
        return create(request, fence, own, owner, System::nanoTime);
    }

    static Behavior<Command> create(
            ShardRequest request, long fence, OwnNode own, ActorRef<Report> owner, LongSupplier nanoClock) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new RunFeeder(context, timers, request, fence, own, owner, nanoClock)));
    }

    private RunFeeder(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            ShardRequest request,
            long fence,
            OwnNode own,
            ActorRef<Report> owner,
            LongSupplier nanoClock) {
        super(context);
        this.request = request;
        this.fence = fence;
        this.own = own;
        this.owner = owner;
        this.nanoClock = nanoClock;
        this.events = context.messageAdapter(RemoteFeed.Event.class, ChildEvent::new);
        this.startNs = nanoClock.getAsLong();
        this.lastRetryNs = startNs;
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, found -> new Hosts(found.getAllServiceInstances(FeedHost.KEY)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(FeedHost.KEY, listings));
        timers.startTimerWithFixedDelay(new Tick(), TICK);
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Hosts.class, this::onHosts)
                .onMessage(ChildEvent.class, this::onChildEvent)
                .onMessage(Gone.class, this::onGone)
                .onMessage(Tick.class, this::onTick)
                .onMessage(Serve.class, this::onServe)
                .onMessage(Offer.class, this::onOffer)
                .onMessage(Check.class, this::onCheck)
                .onMessage(Keep.class, this::onKeep)
                .build();
    }

    // ---- nodes

    private Behavior<Command> onHosts(Hosts hosts) {
        listed = true;
        asked.retainAll(hosts.present());
        for (ActorRef<FeedHost.Command> host : hosts.present()) {
            if (!host.equals(own.host()) && asked.add(host)) {
                ask(host, host.path().address().hostPort(), false);
            }
        }
        decide();
        return this;
    }

    private ActorRef<RemoteFeed.Command> ask(ActorRef<FeedHost.Command> host, String name, boolean isOwn) {
        ActorRef<RemoteFeed.Command> child =
                getContext().spawnAnonymous(RemoteFeed.create(host, name, request, fence, events, nanoClock));
        getContext().watchWith(child, new Gone(child));
        candidates.put(
                child,
                new Candidate(
                        host, isOwn, additions.size(), new RemoteFeed.Status(child, name, NodeStatus.ASKED, "", null)));
        if (pendingOffer != null) {
            child.tell(new RemoteFeed.Add(pendingOffer));
        }
        return child;
    }

    private Behavior<Command> onChildEvent(ChildEvent event) {
        Candidate candidate = candidates.get(event.news().from());
        if (candidate == null) {
            return this;
        }
        if (event.news() instanceof RemoteFeed.Status status) {
            if (!status.reason().isEmpty()) {
                getContext()
                        .getLog()
                        .info("{} does not feed run {}: {}", status.node(), request.run(), status.reason());
            }
            candidate.status = status;
        } else if (event.news() instanceof RemoteFeed.Answered answered) {
            if (answered.answer() instanceof ShardSupervisor.Added added) {
                candidate.answers.put(added.added(), added);
            } else if (answered.answer() instanceof ShardSupervisor.AddFailed failed) {
                candidate.answers.put(failed.added(), failed);
            } else if (answered.answer() instanceof ShardSupervisor.Hashing hashing) {
                candidate.hashing = hashing.progress();
            } else if (answered.answer() instanceof ShardSupervisor.Checked checked) {
                candidate.checkPassed = Math.max(candidate.checkPassed, checked.number());
            } else if (answered.answer() instanceof ShardSupervisor.Damaged damaged && !over) {
                over = true;
                owner.tell(new Damaged(candidate.status.node(), damaged.damage()));
            }
        }
        settleOffer();
        decide();
        return this;
    }

    private Behavior<Command> onGone(Gone gone) {
        Candidate candidate = candidates.remove(gone.child());
        if (candidate == null) {
            return this;
        }
        if (gone.child().equals(current)) {
            current = null;
            failoverReason = ReasonCode.FEED_LEFT.of(candidate.status.node());
        }
        if (candidate.own) {
            fail("the feed of " + own.name() + " ended, see its log");
        }
        settleOffer();
        decide();
        return this;
    }

    private Behavior<Command> onTick(Tick tick) {
        decide();
        return this;
    }

    // ---- choosing the node

    private void decide() {
        if (over || !listed) {
            return;
        }
        List<ActorRef<RemoteFeed.Command>> order = new ArrayList<>(candidates.keySet());
        List<FeedRule.Candidate> statuses = new ArrayList<>();
        order.forEach(child -> statuses.add(standing(candidates.get(child))));
        if (ownChild == null) {
            statuses.add(new FeedRule.Candidate(own.name(), true, NodeStatus.UNASKED, ""));
        }
        FeedRule.Retry again =
                new FeedRule.Retry(nanoClock.getAsLong() - lastRetryNs >= RETRY_INTERVAL_NS, ready && !finalRetryDone);
        FeedRule.Decision decision =
                FeedRule.decide(statuses, order.indexOf(current), failoverReason, request.begins(), others(), again);
        if (decision instanceof FeedRule.Take select) {
            select(order.get(select.seat()), select.reason());
        } else if (decision instanceof FeedRule.AskOwn) {
            ownChild = ask(own.host(), own.name(), true);
        } else if (decision instanceof FeedRule.AskAgain asking) {
            retryPending = !asking.last();
            finalRetryDone |= asking.last();
            retryNodes();
        } else if (decision instanceof FeedRule.Wait wait) {
            // Keep the reported reason unchanged during periodic retries.
            retryPending &= statuses.stream().anyMatch(candidate -> candidate.standing() == NodeStatus.ASKED);
            if (!retryPending) {
                waits(wait.reason().is(ReasonCode.FEED_OPENING) ? hashing().orElse(wait.reason()) : wait.reason());
            }
        } else if (decision instanceof FeedRule.Fail failure) {
            fail(failure.reason().english());
        } else {
            waits(Reason.NONE);
            advanceCheck();
        }
    }

    private Optional<Reason> hashing() {
        return candidates.values().stream()
                .filter(candidate -> candidate.hashing != null && candidate.status.standing() == NodeStatus.ASKED)
                .findFirst()
                .map(candidate -> candidate.hashing);
    }

    private void retryNodes() {
        lastRetryNs = nanoClock.getAsLong();
        List<ActorRef<RemoteFeed.Command>> lacking = candidates.keySet().stream()
                .filter(child -> standing(candidates.get(child)).standing() == NodeStatus.LACKS)
                .toList();
        for (ActorRef<RemoteFeed.Command> child : lacking) {
            FeedRule.Candidate previous = standing(candidates.get(child));
            Candidate candidate = candidates.remove(child);
            if (child.equals(current)) {
                current = null;
                failoverReason = ReasonCode.FEED_BROKE.of(previous.node(), previous.reason());
            }
            getContext().stop(child);
            ActorRef<RemoteFeed.Command> asked = ask(candidate.host, previous.node(), candidate.own);
            ownChild = candidate.own ? asked : ownChild;
        }
    }

    private FeedRule.JoinOutlook others() {
        if (!own.joinable()) {
            return FeedRule.JoinOutlook.NONE;
        }
        long uptime = getContext().getSystem().uptime();
        if (uptime < REJOIN_WAIT_S
                || (uptime < CLUSTER_FORMATION_S && nanoClock.getAsLong() - startNs < DISCOVERY_WAIT_NS)) {
            return FeedRule.JoinOutlook.AWAITED;
        }
        boolean keepWaiting = ready || nanoClock.getAsLong() - startNs < SHARD_WAIT_NS;
        return keepWaiting ? FeedRule.JoinOutlook.MAY_COME : FeedRule.JoinOutlook.NONE;
    }

    /** Returns a node's status, taking into account the shards added since its initial request. */
    private FeedRule.Candidate standing(Candidate candidate) {
        RemoteFeed.Status status = candidate.status;
        NodeStatus standing = status.standing();
        String reason = status.reason();
        boolean opened = standing == NodeStatus.HAS || standing == NodeStatus.SILENT;
        for (Keep addition :
                opened ? additions.subList(candidate.initialAdditions, additions.size()) : List.<Keep>of()) {
            ShardSupervisor.Answer answer = candidate.answers.get(addition.added());
            if (answer == null) {
                standing = standing == NodeStatus.HAS ? NodeStatus.ASKED : standing;
            } else if (answer instanceof ShardSupervisor.AddFailed failed) {
                return new FeedRule.Candidate(status.node(), candidate.own, NodeStatus.LACKS, failed.reason());
            } else if (!same(((ShardSupervisor.Added) answer).shards(), addition.shards())) {
                return new FeedRule.Candidate(
                        status.node(),
                        candidate.own,
                        NodeStatus.LACKS,
                        "it has other shards under " + addition.added().paths());
            }
        }
        return new FeedRule.Candidate(status.node(), candidate.own, standing, reason);
    }

    private static boolean same(List<ListedShard> found, List<ListedShard> listed) {
        return found.stream()
                .map(ListedShard::entry)
                .toList()
                .equals(listed.stream().map(ListedShard::entry).toList());
    }

    private void select(ActorRef<RemoteFeed.Command> child, Reason reason) {
        Candidate candidate = candidates.get(child);
        ShardListing listing = candidate.status.opened().listing();
        if (request.begins()) {
            String difference = difference(candidate.status);
            if (!difference.isEmpty()) {
                fail(difference);
                return;
            }
            request = request.withListed(listing.sets());
        }
        waits(Reason.NONE);
        current = child;
        failoverReason = Reason.NONE;
        finalRetryDone = false;
        Source source = new Source(
                candidate.status.opened().endpoint(),
                candidate.own,
                reason,
                candidate.status.node(),
                candidate.status.opened().repaired());
        getContext().getLog().info("run {}: {}", request.run(), reason);
        if (serve != null) {
            child.tell(new RemoteFeed.Serve(serve));
        }
        owner.tell(ready ? new Moved(source) : new Ready(listing, source));
        ready = true;
    }

    /** Returns an error if nodes have different shards under the run's paths, or an empty string if they agree. */
    private String difference(RemoteFeed.Status first) {
        for (Candidate candidate : candidates.values()) {
            if (candidate.status.opened() != null) {
                String difference = first.opened()
                        .listing()
                        .difference(candidate.status.opened().listing());
                if (!difference.isEmpty()) {
                    return "nodes have different shards under the paths of data.train, so neither set is used for "
                            + "training: of "
                            + first.node() + " and " + candidate.status.node() + ", " + difference
                            + "; copy the right ones to both";
                }
            }
        }
        return "";
    }

    private void waits(Reason reason) {
        if (!reason.equals(waits)) {
            waits = reason;
            owner.tell(new Waits(reason));
        }
    }

    private void fail(String reason) {
        if (!over) {
            over = true;
            owner.tell(new Failed(reason));
        }
    }

    private Behavior<Command> onServe(Serve order) {
        serve = order.order();
        if (current != null) {
            current.tell(new RemoteFeed.Serve(serve));
        }
        return this;
    }

    // ---- background checksum verification

    private Behavior<Command> onCheck(Check check) {
        pendingCheck = check;
        checks++;
        decide();
        return this;
    }

    /** Called only while a node feeds the run. */
    private void advanceCheck() {
        if (pendingCheck == null) {
            return;
        }
        boolean passed = true;
        for (Map.Entry<ActorRef<RemoteFeed.Command>, Candidate> entry : candidates.entrySet()) {
            Candidate candidate = entry.getValue();
            boolean wasRead =
                    entry.getKey().equals(current) || pendingCheck.nodes().contains(candidate.status.node());
            if (wasRead && standing(candidate).standing() == NodeStatus.HAS) {
                passed &= candidate.checkPassed == checks;
                if (candidate.checkRequested < checks) {
                    candidate.checkRequested = checks;
                    entry.getKey()
                            .tell(new RemoteFeed.Check(new ShardSupervisor.Check(
                                    checks, pendingCheck.sha256(), pendingCheck.bytesPerSecond())));
                }
            }
        }
        if (passed) {
            pendingCheck.replyTo().tell(new Intact(pendingCheck.sha256()));
            pendingCheck = null;
        }
    }

    // ---- additions

    private Behavior<Command> onOffer(Offer offer) {
        pendingOffer = offer.added();
        // Keep the replies for an addition that the run already has. They record which nodes have it.
        if (additions.stream().noneMatch(addition -> addition.added().equals(pendingOffer))) {
            candidates.values().forEach(candidate -> candidate.answers.remove(pendingOffer));
        }
        candidates.keySet().forEach(child -> child.tell(new RemoteFeed.Add(pendingOffer)));
        settleOffer();
        return this;
    }

    /**
     * Answers the pending offer, preferring the feeding node's reply. If only another node has the shards, that node
     * will take over.
     */
    private void settleOffer() {
        if (pendingOffer == null) {
            return;
        }
        Candidate feeding = current == null ? null : candidates.get(current);
        ShardSupervisor.Answer first = feeding == null ? null : feeding.answers.get(pendingOffer);
        if (first instanceof ShardSupervisor.Added added) {
            offered(added);
            return;
        }
        if (feeding != null && first == null && feeding.status.standing() == NodeStatus.HAS) {
            return;
        }
        boolean awaitingReply = false;
        List<String> refusals = new ArrayList<>();
        for (Candidate candidate : candidates.values()) {
            ShardSupervisor.Answer answer = candidate.answers.get(pendingOffer);
            if (answer instanceof ShardSupervisor.Added added) {
                offered(added);
                return;
            }
            if (answer instanceof ShardSupervisor.AddFailed failed) {
                refusals.add(candidate.status.node() + ": " + failed.reason());
            }
            awaitingReply |= answer == null && standing(candidate).standing() == NodeStatus.HAS;
        }
        if (!awaitingReply) {
            ShardRequest.Added refused = pendingOffer;
            pendingOffer = null;
            owner.tell(new NotOffered(
                    refused, refusals.isEmpty() ? "no node feeds the run at present" : refusal(first, refusals)));
        }
    }

    /** Lists every node's reason, because the shards may have been meant for a node other than the feeding one. */
    private static String refusal(ShardSupervisor.Answer first, List<String> refusals) {
        boolean alone = refusals.size() == 1 && first instanceof ShardSupervisor.AddFailed;
        return alone ? ((ShardSupervisor.AddFailed) first).reason() : String.join("; ", refusals);
    }

    private void offered(ShardSupervisor.Added added) {
        pendingOffer = null;
        owner.tell(new Offered(added.added(), added.shards(), added.packed()));
    }

    private Behavior<Command> onKeep(Keep keep) {
        additions.add(keep);
        request = request.with(keep.added(), keep.shards());
        decide();
        return this;
    }
}
