package org.steelworks.core.node;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.Done;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorSignalInterceptor;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.Leave;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Disk;
import org.steelworks.core.protocol.WireProtocol;
import org.steelworks.core.reason.Reason;

/**
 * The control process of one machine. It keeps an actor system running as a cluster member. If the system terminates
 * unexpectedly, because the node was downed or found no cluster, a new one is started in the same process with
 * exponential backoff. Resources outside the actor system, such as worker processes and the media driver, survive. A
 * failure while the first system starts would recur, so it aborts start-up.
 *
 * <p>Thread-safe.
 */
public final class Node implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Node.class);
    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(200);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(30);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(40);
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

    /** How long a control node with seed nodes waits at start-up for the cluster to accept or refuse it. */
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

    /** The delay before a node that was refused for its protocol or name tries to join again. */
    private static final Duration REFUSED_RETRY_DELAY = Duration.ofSeconds(15);

    /** An actor system that terminates sooner than this counts as a failed start. */
    private static final long MIN_UPTIME_NS = 30_000_000_000L;

    /** Creates the node's root actor. Called once per actor system, with incarnations numbered from 1. */
    @FunctionalInterface
    public interface GuardianFactory {
        /** Returns the guardian of a new system. All actors of earlier incarnations have stopped. */
        Behavior<Void> guardian(int incarnation);
    }

    private final NodeSettings settings;
    private final Duration refusedRetryDelay;
    private final GuardianFactory guardianFactory;
    /** The configuration of every actor system that this node starts. */
    private final BootstrapSetup bootstrap;

    private final ScheduledExecutorService restartExecutor;
    private final CompletableFuture<Done> closed = new CompletableFuture<>();
    private final CompletableFuture<Done> started = new CompletableFuture<>();
    private final CompletableFuture<Done> joined = new CompletableFuture<>();
    private ActorSystem<Void> system;
    private int incarnation;
    private int failures;
    private long startedNs;
    private boolean closing;
    private boolean nameTaken;
    /** The scheduled start of the next actor system, while none is running. */
    private ScheduledFuture<?> pendingRestart;

    private Node(
            NodeSettings settings,
            BootstrapSetup bootstrap,
            GuardianFactory guardianFactory,
            Duration refusedRetryDelay) {
        this.refusedRetryDelay = refusedRetryDelay;
        this.settings = settings;
        this.bootstrap = bootstrap;
        this.guardianFactory = guardianFactory;
        this.restartExecutor = Executors.newSingleThreadScheduledExecutor(Daemons.named("steel-node-renewal"));
    }

    /**
     * Starts a node and waits for its first actor system to start. Creates the node's folder and, on control nodes, the
     * job journal.
     *
     * @throws UncheckedIOException if a folder cannot be used
     * @throws IllegalStateException if the journal or port is unavailable, the guardian fails to start, or the cluster
     *     refuses this node
     */
    public static Node start(NodeSettings settings, GuardianFactory guardianFactory) {
        return start(settings, guardianFactory, REFUSED_RETRY_DELAY);
    }

    static Node start(NodeSettings settings, GuardianFactory guardianFactory, Duration refusedRetryDelay) {
        try {
            Disk.createFolders(settings.dir());
        } catch (IOException e) {
            throw new UncheckedIOException("steel.node.dir " + settings.dir() + " cannot be created", e);
        }
        BootstrapSetup bootstrap = settings.bootstrap();
        boolean journalOpen = true;
        if (settings.roles().contains("control")) {
            journalOpen = DeferredJournalOpener.open(settings);
            Path jobsDir = settings.jobs().dir();
            if (settings.jobs().replicated()) {
                bootstrap = settings.bootstrap(JournalRule.replicatedMarker(
                        jobsDir, SharedFolder.readOrCreateMarker(jobsDir, System.nanoTime())));
            } else if (!jobsDir.startsWith(settings.dir()) && !settings.jobs().hasLostDir()) {
                bootstrap = settings.bootstrap(SharedFolder.readOrCreateMarker(jobsDir, System.nanoTime()));
            }
        }
        Node node = new Node(settings, bootstrap, guardianFactory, refusedRetryDelay);
        try {
            node.startSystem();
        } catch (RuntimeException e) {
            node.restartExecutor.shutdownNow();
            throw new IllegalStateException(
                    "The node's control link at " + settings.host() + ":" + settings.port() + " did not start: "
                            + e.getMessage(),
                    e);
        }
        if (!journalOpen) {
            DeferredJournalOpener.retryInBackground(settings.jobs(), node::closing, node::onJournalCheck);
        }
        await(node, node.started, START_TIMEOUT);
        if (settings.roles().contains("control") && !settings.seedNodes().isEmpty()) {
            await(node, node.joined, JOIN_TIMEOUT);
        }
        return node;
    }

    private static void await(Node node, CompletableFuture<Done> future, Duration timeout) {
        try {
            future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            LOG.info("Node {} is still starting", node.settings.name());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            node.leave();
            throw new IllegalStateException("interrupted while node " + node.settings.name() + " started", e);
        } catch (ExecutionException e) {
            node.close();
            String message = e.getCause().getMessage();
            throw new IllegalStateException(message == null ? e.getCause().toString() : message, e.getCause());
        }
    }

    /** Reports whether the first guardian started successfully. */
    private final class StartInterceptor extends BehaviorSignalInterceptor<Void> {
        @Override
        public Behavior<Void> aroundStart(TypedActorContext<Void> context, PreStartTarget<Void> target) {
            try {
                Behavior<Void> next = target.start(context);
                started.complete(Done.getInstance());
                return next;
            } catch (RuntimeException e) {
                if (started.completeExceptionally(e)) {
                    disableRestarts();
                }
                throw e;
            }
        }

        @Override
        public Behavior<Void> aroundSignal(TypedActorContext<Void> context, Signal signal, SignalTarget<Void> target) {
            return target.apply(context, signal);
        }
    }

    private synchronized boolean closing() {
        return closing;
    }

    private synchronized void disableRestarts() {
        closing = true;
    }

    private void onJournalCheck(String refusal) {
        if (refusal.isEmpty()) {
            joined.complete(Done.getInstance());
        } else if (!joined.completeExceptionally(new IllegalStateException(refusal)) && !closing()) {
            LOG.error("Node {} leaves the cluster for good: {}", settings.name(), refusal);
            leave();
        }
    }

    /** Leaves the cluster and retries later, since the node that has the name may leave. */
    private synchronized void onNameTaken() {
        nameTaken = true;
        // Leave immediately, so that no work is scheduled on this node.
        Cluster cluster = Cluster.get(system);
        cluster.manager().tell(new Leave(cluster.selfMember().address()));
        system.terminate();
    }

    private synchronized void onLastControlNodeLeft() {
        if (!closing && !nameTaken) {
            LOG.warn("The last control node has left: node {} joins the next one", settings.name());
            system.terminate();
        }
    }

    private synchronized void onQuorumLost(int quorum) {
        if (!closing) {
            LOG.warn(
                    "Control nodes were given up, and fewer than {} are left: node {} leaves this cluster and looks for them",
                    quorum,
                    settings.name());
            system.terminate();
        }
    }

    private synchronized void onSeparateCluster() {
        if (!closing) {
            LOG.warn("Other control nodes answer and are in another cluster: node {} joins them", settings.name());
            system.terminate();
        }
    }

    private boolean wasRefused() {
        return wasShutDownFor(CoordinatedShutdown.incompatibleConfigurationDetectedReason()) || nameTaken;
    }

    private boolean wasShutDownFor(CoordinatedShutdown.Reason reason) {
        return CoordinatedShutdown.get(system)
                .getShutdownReason()
                .filter(reason::equals)
                .isPresent();
    }

    private synchronized void startSystem() {
        int nextIncarnation = incarnation + 1;
        ActorSystem<Void> next = ActorSystem.create(
                Behaviors.intercept(StartInterceptor::new, guardianFactory.guardian(nextIncarnation)),
                settings.clusterName(),
                ActorSystemSetup.create(bootstrap));
        incarnation = nextIncarnation;
        system = next;
        nameTaken = false;
        startedNs = System.nanoTime();
        ConnectionAborter.abortOnShutdown(next, restartExecutor);
        if (settings.roles().contains("control")) {
            next.systemActorOf(JournalWatcher.create(this::onJournalCheck), "journal-watcher", Props.empty());
            int quorum = next.settings().config().getInt(NodeSettings.QUORUM);
            next.systemActorOf(
                    QuorumWatcher.create(quorum, () -> onQuorumLost(quorum)), "quorum-watcher", Props.empty());
            if (quorum > 1) {
                next.systemActorOf(
                        ClusterBootstrapWatcher.create(quorum, this::onSeparateCluster),
                        "founding-watcher",
                        Props.empty());
            }
        } else {
            next.systemActorOf(ControlWatcher.create(this::onLastControlNodeLeft), "control-watcher", Props.empty());
        }
        next.systemActorOf(NameWatcher.create(this::onNameTaken), "name-watcher", Props.empty());
        next.systemActorOf(MemberLog.create(nextIncarnation > 1), "member-log", Props.empty());
        if (settings.seedNodes().isEmpty()) {
            Cluster cluster = Cluster.get(next);
            cluster.manager().tell(new Join(cluster.selfMember().address()));
        }
        LOG.info("Node {} runs at {}, incarnation {}", settings.name(), next.address(), nextIncarnation);
        next.getWhenTerminated()
                .thenRunAsync(this::onTerminated, restartExecutor)
                .exceptionally(failure -> {
                    LOG.error("Handling the termination of the node's actor system failed", failure);
                    return null;
                });
    }

    private synchronized void onTerminated() {
        // No actor system can start while the JVM waits for other shutdown hooks.
        closing |= wasShutDownFor(CoordinatedShutdown.jvmExitReason());
        if (closing) {
            closed.complete(Done.getInstance());
            restartExecutor.shutdown();
            return;
        }
        if (wasRefused()) {
            Reason olderProtocolReason = ProtocolRule.rejectedByOlderCluster(WireProtocol.version(), settings.name());
            String recordedReason = JoinRefusals.reason(settings.name());
            if (!nameTaken && (recordedReason.isEmpty() || recordedReason.equals(olderProtocolReason.english()))) {
                JoinRefusals.add(settings.name(), olderProtocolReason);
            }
            restartAfter(refusedRetryDelay);
            return;
        }
        failures = System.nanoTime() - startedNs < MIN_UPTIME_NS ? failures + 1 : 0;
        Duration backoff = backoff();
        LOG.warn(
                "Node {} is in no cluster, and tries to join one in {} ms (incarnation {})",
                settings.name(),
                backoff.toMillis(),
                incarnation + 1);
        restartAfter(backoff);
    }

    private synchronized void restartAfter(Duration backoff) {
        pendingRestart = restartExecutor.schedule(this::restart, backoff.toMillis(), TimeUnit.MILLISECONDS);
    }

    private synchronized void restart() {
        if (closing) {
            closed.complete(Done.getInstance());
            restartExecutor.shutdown();
            return;
        }
        try {
            startSystem();
        } catch (RuntimeException e) {
            failures++;
            Duration backoff = backoff();
            LOG.error(
                    "Node {} cannot start an actor system ({}); next try in {} ms",
                    settings.name(),
                    e.toString(),
                    backoff.toMillis(),
                    e);
            restartAfter(backoff);
        }
    }

    private Duration backoff() {
        return Duration.ofMillis(Math.min(
                MAX_BACKOFF.toMillis(), INITIAL_BACKOFF.toMillis() << Math.min(Math.max(0, failures - 1), 10)));
    }

    /** Returns the current actor system, which changes with each restart. */
    public synchronized ActorSystem<Void> system() {
        return system;
    }

    /** Returns the number of actor systems that this node has started. */
    public synchronized int incarnation() {
        return incarnation;
    }

    public NodeSettings settings() {
        return settings;
    }

    /** Completes when the node has ended after {@link #close()} or {@link #leave()}. */
    public CompletionStage<Done> closed() {
        return closed.minimalCompletionStage();
    }

    /** Starts to leave the cluster gracefully and shut down. Does not block. */
    public CompletionStage<Done> leave() {
        ActorSystem<Void> current;
        synchronized (this) {
            closing = true;
            current = system;
            if (pendingRestart != null && pendingRestart.cancel(false)) {
                restartExecutor.execute(this::restart);
            }
        }
        CoordinatedShutdown.get(current)
                .runAll(CoordinatedShutdown.actorSystemTerminateReason())
                .exceptionally(failure -> {
                    LOG.warn("The node did not leave the cluster cleanly", failure);
                    return Done.getInstance();
                });
        return closed();
    }

    /** Leaves the cluster and waits up to 40 s for shutdown. */
    @Override
    public void close() {
        try {
            leave().toCompletableFuture().get(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException("Node " + settings.name() + " did not end in " + CLOSE_TIMEOUT, e);
        }
    }
}
