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
 * <p>The owner receives {@link Ready} once. Only {@link Waiting} and {@link Failed} can precede it. After {@link FailedOver},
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
    public sealed interface Command
            permits Serve, Offer, CommitAddition, Check, Hosts, ChildEvent, ChildTerminated, Tick {}

    /** Serves this generation. */
    public record Serve(ShardSupervisor.Serve order) implements Command {}

    /**
     * Opens shards that may be added to the run. Send one offer at a time. The reply is {@link OfferAccepted} or
     * {@link OfferRejected}.
     */
    public record Offer(ShardRequest.Added added) implements Command {}

    /** Adds the last offered shards to the run. */
    public record CommitAddition(ShardRequest.Added added, List<ListedShard> shards) implements Command {}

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

    private record ChildEvent(RemoteFeed.Event event) implements Command {}

    private record ChildTerminated(ActorRef<RemoteFeed.Command> child) implements Command {}

    private record Tick() implements Command {}

    /** A message to the owner. */
    public sealed interface Report {}

    /**
     * The node that feeds the run.
     *
     * @param endpoint where workers send their requests
     * @param local whether it is the coordinator's node
     * @param reason why this node was chosen
     * @param repaired damage that the node found in the shards in the past
     */
    public record Source(Endpoint endpoint, boolean local, Reason reason, String node, List<ShardDamage> repaired) {}

    /** The run can start or resume with these shards. */
    public record Ready(ShardListing listing, Source source) implements Report {}

    /** Another node will feed the run, starting with the next generation that uses its endpoint. */
    public record FailedOver(Source source) implements Report {}

    /** Why the run currently has no feed. An empty reason means that the wait is over. */
    public record Waiting(Reason reason) implements Report {}

    /** No node can serve the run's data. The failure is permanent. */
    public record Failed(String reason) implements Report {}

    /** A node may have sent wrong blocks. No other node takes over, because the run must roll back. */
    public record Damaged(String node, ShardDamage damage) implements Report {}

    /** The offered shards are open and may be added. */
    public record OfferAccepted(ShardRequest.Added added, List<ListedShard> shards, List<PackedWith> packingInfo)
            implements Report {}

    /** The offered shards could not be opened. */
    public record OfferRejected(ShardRequest.Added added, String reason) implements Report {}

    /**
     * The coordinator's node.
     *
     * @param host the fallback if no data node can feed the run
     * @param name the node's name
     * @param joinable whether other nodes may join its cluster
     */
    public record LocalNode(ActorRef<FeedHost.Command> host, String name, boolean joinable) {}

    /** The state of one candidate node. */
    private static final class Candidate {
        private final ActorRef<FeedHost.Command> host;
        private final boolean local;
        /** The number of additions already included in the node's initial request. */
        private final int initialAdditions;

        private final Map<ShardRequest.Added, ShardSupervisor.Answer> addReplies = new HashMap<>();
        private RemoteFeed.Status status;
        private Reason hashProgress;
        private long requestedCheckId;
        private long passedCheckId;

        Candidate(ActorRef<FeedHost.Command> host, boolean local, int initialAdditions, RemoteFeed.Status status) {
            this.host = host;
            this.local = local;
            this.initialAdditions = initialAdditions;
            this.status = status;
        }
    }

    private final long fencingToken;
    private final LocalNode local;
    private final ActorRef<Report> owner;
    private final LongSupplier nanoClock;
    private final ActorRef<RemoteFeed.Event> events;
    private final long startNs;
    private final Map<ActorRef<RemoteFeed.Command>, Candidate> candidates = new LinkedHashMap<>();
    private final Set<ActorRef<FeedHost.Command>> contactedHosts = new HashSet<>();
    private final List<CommitAddition> additions = new ArrayList<>();
    private ShardRequest request;
    private ActorRef<RemoteFeed.Command> localChild;
    private ActorRef<RemoteFeed.Command> activeFeed;
    private Reason failoverReason = Reason.NONE;
    private Reason waits = Reason.NONE;
    private ShardSupervisor.Serve serve;
    private ShardRequest.Added pendingOffer;
    private Check pendingCheck;
    private long latestCheckId;
    private boolean hostsDiscovered;
    private boolean ready;
    private boolean terminallyFailed;
    /** When the nodes were last retried. */
    private long lastRetryNs;

    /** Whether replies to a periodic retry are pending. */
    private boolean retryPending;

    /** Whether the final retry before failing has been made. */
    private boolean finalRetryDone;

    /**
     * Creates a feeder.
     *
     * @param fencingToken the fencing number of the scheduler that started the coordinator
     */
    public static Behavior<Command> create(
            ShardRequest request, long fencingToken, LocalNode local, ActorRef<Report> owner) {
        return create(request, fencingToken, local, owner, System::nanoTime);
    }

    static Behavior<Command> create(
            ShardRequest request, long fencingToken, LocalNode local, ActorRef<Report> owner, LongSupplier nanoClock) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new RunFeeder(context, timers, request, fencingToken, local, owner, nanoClock)));
    }

    private RunFeeder(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            ShardRequest request,
            long fencingToken,
            LocalNode local,
            ActorRef<Report> owner,
            LongSupplier nanoClock) {
        super(context);
        this.request = request;
        this.fencingToken = fencingToken;
        this.local = local;
        this.owner = owner;
        this.nanoClock = nanoClock;
        this.events = context.messageAdapter(RemoteFeed.Event.class, ChildEvent::new);
        this.startNs = nanoClock.getAsLong();
        this.lastRetryNs = startNs;
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class, actual -> new Hosts(actual.getAllServiceInstances(FeedHost.KEY)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(FeedHost.KEY, listings));
        timers.startTimerWithFixedDelay(new Tick(), TICK);
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Hosts.class, this::onHosts)
                .onMessage(ChildEvent.class, this::onChildEvent)
                .onMessage(ChildTerminated.class, this::onChildTerminated)
                .onMessage(Tick.class, this::onTick)
                .onMessage(Serve.class, this::onServe)
                .onMessage(Offer.class, this::onOffer)
                .onMessage(Check.class, this::onCheck)
                .onMessage(CommitAddition.class, this::onCommitAddition)
                .build();
    }

    // ---- nodes

    private Behavior<Command> onHosts(Hosts hosts) {
        hostsDiscovered = true;
        contactedHosts.retainAll(hosts.present());
        for (ActorRef<FeedHost.Command> host : hosts.present()) {
            if (!host.equals(local.host()) && contactedHosts.add(host)) {
                addCandidate(host, host.path().address().hostPort(), false);
            }
        }
        updateSelection();
        return this;
    }

    private ActorRef<RemoteFeed.Command> addCandidate(ActorRef<FeedHost.Command> host, String name, boolean isLocal) {
        ActorRef<RemoteFeed.Command> child =
                getContext().spawnAnonymous(RemoteFeed.create(host, name, request, fencingToken, events, nanoClock));
        getContext().watchWith(child, new ChildTerminated(child));
        candidates.put(
                child,
                new Candidate(
                        host,
                        isLocal,
                        additions.size(),
                        new RemoteFeed.Status(child, name, NodeStatus.QUERIED, "", null)));
        if (pendingOffer != null) {
            child.tell(new RemoteFeed.Add(pendingOffer));
        }
        return child;
    }

    private Behavior<Command> onChildEvent(ChildEvent event) {
        Candidate candidate = candidates.get(event.event().from());
        if (candidate == null) {
            return this;
        }
        if (event.event() instanceof RemoteFeed.Status status) {
            if (!status.reason().isEmpty()) {
                getContext()
                        .getLog()
                        .info("{} does not feed run {}: {}", status.node(), request.run(), status.reason());
            }
            candidate.status = status;
        } else if (event.event() instanceof RemoteFeed.ForwardedReply answered) {
            if (answered.answer() instanceof ShardSupervisor.Added added) {
                candidate.addReplies.put(added.added(), added);
            } else if (answered.answer() instanceof ShardSupervisor.AddFailed failed) {
                candidate.addReplies.put(failed.added(), failed);
            } else if (answered.answer() instanceof ShardSupervisor.Hashing hashProgress) {
                candidate.hashProgress = hashProgress.progress();
            } else if (answered.answer() instanceof ShardSupervisor.Checked checked) {
                candidate.passedCheckId = Math.max(candidate.passedCheckId, checked.number());
            } else if (answered.answer() instanceof ShardSupervisor.Damaged damaged && !terminallyFailed) {
                terminallyFailed = true;
                owner.tell(new Damaged(candidate.status.node(), damaged.damage()));
            }
        }
        resolvePendingOffer();
        updateSelection();
        return this;
    }

    private Behavior<Command> onChildTerminated(ChildTerminated terminated) {
        Candidate candidate = candidates.remove(terminated.child());
        if (candidate == null) {
            return this;
        }
        if (terminated.child().equals(activeFeed)) {
            activeFeed = null;
            failoverReason = ReasonCode.FEED_LEFT.of(candidate.status.node());
        }
        if (candidate.local) {
            fail("the feed of " + local.name() + " ended, see its log");
        }
        resolvePendingOffer();
        updateSelection();
        return this;
    }

    private Behavior<Command> onTick(Tick tick) {
        updateSelection();
        return this;
    }

    // ---- choosing the node

    private void updateSelection() {
        if (terminallyFailed || !hostsDiscovered) {
            return;
        }
        List<ActorRef<RemoteFeed.Command>> children = new ArrayList<>(candidates.keySet());
        List<FeedRule.Candidate> statuses = new ArrayList<>();
        children.forEach(child -> statuses.add(effectiveStatus(candidates.get(child))));
        if (localChild == null) {
            statuses.add(new FeedRule.Candidate(local.name(), true, NodeStatus.NOT_QUERIED, ""));
        }
        FeedRule.Retry retryOptions =
                new FeedRule.Retry(nanoClock.getAsLong() - lastRetryNs >= RETRY_INTERVAL_NS, ready && !finalRetryDone);
        FeedRule.Decision decision = FeedRule.decide(
                statuses, children.indexOf(activeFeed), failoverReason, request.begins(), joinOutlook(), retryOptions);
        if (decision instanceof FeedRule.SwitchTo select) {
            select(children.get(select.candidateIndex()), select.reason());
        } else if (decision instanceof FeedRule.OpenOnCoordinator) {
            localChild = addCandidate(local.host(), local.name(), true);
        } else if (decision instanceof FeedRule.RetryNodes retry) {
            retryPending = !retry.last();
            finalRetryDone |= retry.last();
            retryNodes();
        } else if (decision instanceof FeedRule.Wait wait) {
            // Keep the reported reason unchanged during periodic retries.
            retryPending &= statuses.stream().anyMatch(candidate -> candidate.status() == NodeStatus.QUERIED);
            if (!retryPending) {
                waits(wait.reason().is(ReasonCode.FEED_OPENING) ? hashProgress().orElse(wait.reason()) : wait.reason());
            }
        } else if (decision instanceof FeedRule.Fail failure) {
            fail(failure.reason().english());
        } else {
            waits(Reason.NONE);
            advanceCheck();
        }
    }

    private Optional<Reason> hashProgress() {
        return candidates.values().stream()
                .filter(candidate ->
                        candidate.hashProgress != null && candidate.status.nodeStatus() == NodeStatus.QUERIED)
                .findFirst()
                .map(candidate -> candidate.hashProgress);
    }

    private void retryNodes() {
        lastRetryNs = nanoClock.getAsLong();
        List<ActorRef<RemoteFeed.Command>> lacking = candidates.keySet().stream()
                .filter(child -> effectiveStatus(candidates.get(child)).status() == NodeStatus.MISSING_SHARDS)
                .toList();
        for (ActorRef<RemoteFeed.Command> child : lacking) {
            FeedRule.Candidate previous = effectiveStatus(candidates.get(child));
            Candidate candidate = candidates.remove(child);
            if (child.equals(activeFeed)) {
                activeFeed = null;
                failoverReason = ReasonCode.FEED_BROKE.of(previous.node(), previous.reason());
            }
            getContext().stop(child);
            ActorRef<RemoteFeed.Command> newChild = addCandidate(candidate.host, previous.node(), candidate.local);
            localChild = candidate.local ? newChild : localChild;
        }
    }

    private FeedRule.JoinOutlook joinOutlook() {
        if (!local.joinable()) {
            return FeedRule.JoinOutlook.NONE;
        }
        long uptime = getContext().getSystem().uptime();
        if (uptime < REJOIN_WAIT_S
                || (uptime < CLUSTER_FORMATION_S && nanoClock.getAsLong() - startNs < DISCOVERY_WAIT_NS)) {
            return FeedRule.JoinOutlook.AWAITED;
        }
        boolean keepWaiting = ready || nanoClock.getAsLong() - startNs < SHARD_WAIT_NS;
        return keepWaiting ? FeedRule.JoinOutlook.POSSIBLE : FeedRule.JoinOutlook.NONE;
    }

    /** Returns a node's status, taking into account the shards added since its initial request. */
    private FeedRule.Candidate effectiveStatus(Candidate candidate) {
        RemoteFeed.Status status = candidate.status;
        NodeStatus effectiveStatus = status.nodeStatus();
        String reason = status.reason();
        boolean opened = effectiveStatus == NodeStatus.HAS_SHARDS || effectiveStatus == NodeStatus.UNRESPONSIVE;
        for (CommitAddition addition :
                opened ? additions.subList(candidate.initialAdditions, additions.size()) : List.<CommitAddition>of()) {
            ShardSupervisor.Answer answer = candidate.addReplies.get(addition.added());
            if (answer == null) {
                effectiveStatus = effectiveStatus == NodeStatus.HAS_SHARDS ? NodeStatus.QUERIED : effectiveStatus;
            } else if (answer instanceof ShardSupervisor.AddFailed failed) {
                return new FeedRule.Candidate(
                        status.node(), candidate.local, NodeStatus.MISSING_SHARDS, failed.reason());
            } else if (!sameShards(((ShardSupervisor.Added) answer).shards(), addition.shards())) {
                return new FeedRule.Candidate(
                        status.node(),
                        candidate.local,
                        NodeStatus.MISSING_SHARDS,
                        "it has other shards under " + addition.added().paths());
            }
        }
        return new FeedRule.Candidate(status.node(), candidate.local, effectiveStatus, reason);
    }

    private static boolean sameShards(List<ListedShard> actual, List<ListedShard> expected) {
        return actual.stream()
                .map(ListedShard::entry)
                .toList()
                .equals(expected.stream().map(ListedShard::entry).toList());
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
        activeFeed = child;
        failoverReason = Reason.NONE;
        finalRetryDone = false;
        Source source = new Source(
                candidate.status.opened().endpoint(),
                candidate.local,
                reason,
                candidate.status.node(),
                candidate.status.opened().repaired());
        getContext().getLog().info("run {}: {}", request.run(), reason);
        if (serve != null) {
            child.tell(new RemoteFeed.Serve(serve));
        }
        owner.tell(ready ? new FailedOver(source) : new Ready(listing, source));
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
            owner.tell(new Waiting(reason));
        }
    }

    private void fail(String reason) {
        if (!terminallyFailed) {
            terminallyFailed = true;
            owner.tell(new Failed(reason));
        }
    }

    private Behavior<Command> onServe(Serve order) {
        serve = order.order();
        if (activeFeed != null) {
            activeFeed.tell(new RemoteFeed.Serve(serve));
        }
        return this;
    }

    // ---- background checksum verification

    private Behavior<Command> onCheck(Check check) {
        pendingCheck = check;
        latestCheckId++;
        updateSelection();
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
                    entry.getKey().equals(activeFeed) || pendingCheck.nodes().contains(candidate.status.node());
            if (wasRead && effectiveStatus(candidate).status() == NodeStatus.HAS_SHARDS) {
                passed &= candidate.passedCheckId == latestCheckId;
                if (candidate.requestedCheckId < latestCheckId) {
                    candidate.requestedCheckId = latestCheckId;
                    entry.getKey()
                            .tell(new RemoteFeed.Check(new ShardSupervisor.Check(
                                    latestCheckId, pendingCheck.sha256(), pendingCheck.bytesPerSecond())));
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
            candidates.values().forEach(candidate -> candidate.addReplies.remove(pendingOffer));
        }
        candidates.keySet().forEach(child -> child.tell(new RemoteFeed.Add(pendingOffer)));
        resolvePendingOffer();
        return this;
    }

    /**
     * Answers the pending offer, preferring the feeding node's reply. If only another node has the shards, that node
     * will take over.
     */
    private void resolvePendingOffer() {
        if (pendingOffer == null) {
            return;
        }
        Candidate activeCandidate = activeFeed == null ? null : candidates.get(activeFeed);
        ShardSupervisor.Answer activeReply =
                activeCandidate == null ? null : activeCandidate.addReplies.get(pendingOffer);
        if (activeReply instanceof ShardSupervisor.Added added) {
            acceptOffer(added);
            return;
        }
        if (activeCandidate != null
                && activeReply == null
                && activeCandidate.status.nodeStatus() == NodeStatus.HAS_SHARDS) {
            return;
        }
        boolean awaitingReply = false;
        List<String> rejections = new ArrayList<>();
        for (Candidate candidate : candidates.values()) {
            ShardSupervisor.Answer answer = candidate.addReplies.get(pendingOffer);
            if (answer instanceof ShardSupervisor.Added added) {
                acceptOffer(added);
                return;
            }
            if (answer instanceof ShardSupervisor.AddFailed failed) {
                rejections.add(candidate.status.node() + ": " + failed.reason());
            }
            awaitingReply |= answer == null && effectiveStatus(candidate).status() == NodeStatus.HAS_SHARDS;
        }
        if (!awaitingReply) {
            ShardRequest.Added refused = pendingOffer;
            pendingOffer = null;
            owner.tell(new OfferRejected(
                    refused,
                    rejections.isEmpty()
                            ? "no node feeds the run at present"
                            : rejectionMessage(activeReply, rejections)));
        }
    }

    /** Lists every node's reason, because the shards may have been meant for a node other than the feeding one. */
    private static String rejectionMessage(ShardSupervisor.Answer activeReply, List<String> rejections) {
        boolean onlyActiveNodeFailed = rejections.size() == 1 && activeReply instanceof ShardSupervisor.AddFailed;
        return onlyActiveNodeFailed
                ? ((ShardSupervisor.AddFailed) activeReply).reason()
                : String.join("; ", rejections);
    }

    private void acceptOffer(ShardSupervisor.Added added) {
        pendingOffer = null;
        owner.tell(new OfferAccepted(added.added(), added.shards(), added.packed()));
    }

    private Behavior<Command> onCommitAddition(CommitAddition commit) {
        additions.add(commit);
        request = request.with(commit.added(), commit.shards());
        updateSelection();
        return this;
    }
}
