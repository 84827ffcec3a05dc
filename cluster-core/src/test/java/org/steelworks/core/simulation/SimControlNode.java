package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.internal.receptionist.ReceptionistMessages;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.steelworks.core.database.Database;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.scheduler.JobSchedulerActor;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.schedule.Policy;
import org.steelworks.core.simulation.invariant.Invariant;
import org.steelworks.core.witness.WitnessLink;

/**
 * The process of the control node. It runs the production scheduler, and through it the launchers and coordinators.
 *
 * <p>A second control node can take over from a frozen process. That process is then <em>superseded</em>: when it wakes, its
 * actors run beside the new ones. The cluster has removed it, and the successor has its own copies of the folders. The
 * journal is therefore all that it can still reach.
 */
public final class SimControlNode {
    public static final int MAX_RUN_RESTARTS = 3;
    static final Path JOBS_DIR = Path.of("/simulated/jobs");

    private record Subscription(ServiceKey<?> key, ActorRef<Receptionist.Listing> subscriber) {}

    private record Superseded(SimActors actors, ActorRef<JobScheduler.Command> scheduler, long wakesNs) {}

    Policy policy = Policy.SHARE;
    /** The longest time that nodes need to rejoin a restarted control node. */
    int rejoinMs = 1;

    /** Includes the faults of its database. */
    public final Disturbance disturbance;

    final Clock clock;
    private final SimWorld world;
    private final List<Subscription> subscriptions = new ArrayList<>();
    private ActorRef<JobScheduler.Command> scheduler;
    private SimActors actors = SimActors.first();
    /** Null unless two processes are alive. */
    private Superseded superseded;

    private boolean up;
    /** Whether the scheduler has read the journal and taken its fencing number. */
    private boolean serving;

    private boolean takeoverDue;
    private boolean shuttingDown;
    private boolean listingDue;
    private List<Set<ActorRef<SlotProtocol.ToSlot>>> listings = List.of();
    private long process;
    private long pausedUntilNs;

    SimControlNode(SimWorld world) {
        this.world = world;
        this.disturbance = new Disturbance(world);
        this.clock = ((InstantSource) () -> Instant.EPOCH.plusNanos(world.now())).withZone(ZoneOffset.UTC);
    }

    boolean isUp() {
        return up;
    }

    public boolean isShuttingDown() {
        return shuttingDown;
    }

    /** Whether the node is up, and the caller is no actor of a superseded process. */
    boolean isHeard() {
        return up && (superseded == null || !superseded.actors.isRunning());
    }

    boolean isSuperseded(SimActors system) {
        return !system.equals(actors);
    }

    boolean hasTwoProcesses() {
        return superseded != null;
    }

    /** Called when the scheduler has listed the jobs. */
    void onServing() {
        serving = true;
    }

    /** Counts the processes, so that a model can drop what an earlier one began. */
    long process() {
        return process;
    }

    void start() {
        actors.enter(world);
        up = true;
        world.note(() -> "the control node starts");
        JobSettings settings = new JobSettings(
                new Database(Database.Kind.H2, "jdbc:h2:mem:simulated", "", "", 1, null),
                JOBS_DIR,
                false,
                policy,
                100,
                16,
                MAX_RUN_RESTARTS,
                Duration.ofSeconds(1));
        int node = actors.number();
        actors.inGuardian(context -> scheduler = context.spawnAnonymous(JobSchedulerActor.create(
                settings,
                SimLauncher.RECIPES,
                new SimLauncher(world),
                world.witnesses.start(context, node),
                clock,
                () -> false,
                this::failingOnException)));
        actors.run();
        listings = List.of();
        onListingChanged();
    }

    /** The scheduler's supervisor would hide an exception. */
    private Behavior<JobScheduler.Command> failingOnException(Behavior<JobScheduler.Command> behavior) {
        return Behaviors.intercept(
                () -> new BehaviorInterceptor<>(JobScheduler.Command.class) {
                    @Override
                    public Behavior<JobScheduler.Command> aroundReceive(
                            TypedActorContext<JobScheduler.Command> context,
                            JobScheduler.Command message,
                            ReceiveTarget<JobScheduler.Command> target) {
                        try {
                            return target.apply(context, message);
                        } catch (RuntimeException e) {
                            throw world.fail("the scheduler threw " + e, e);
                        }
                    }
                },
                behavior);
    }

    void runActors() {
        if (world.now() >= pausedUntilNs) {
            actors.run();
        }
        if (superseded != null && world.now() >= superseded.wakesNs) {
            superseded.actors.run();
        }
    }

    /** A request is lost while the node is down. */
    void tell(JobScheduler.Command request) {
        if (up) {
            scheduler.tell(request);
        }
    }

    // ---- the receptionist

    void onSubscription(Receptionist.Command command) {
        if (isHeard()
                && command instanceof ReceptionistMessages.Subscribe<?> subscribe
                && List.of(SlotProtocol.KEY, SlotProtocol.ALL_KEY).contains(subscribe.key())) {
            Subscription subscription = new Subscription(subscribe.key(), subscribe.subscriber());
            subscriptions.add(subscription);
            sendListing(subscription);
        }
    }

    private Set<ActorRef<SlotProtocol.ToSlot>> slots(Predicate<SimSlot> condition) {
        return world.slots.stream().filter(condition).map(SimSlot::ref).collect(Collectors.toSet());
    }

    private void sendListing(Subscription subscription) {
        boolean all = subscription.key().equals(SlotProtocol.ALL_KEY);
        subscription
                .subscriber()
                .tell(
                        all
                                ? Receptionist.listing(SlotProtocol.ALL_KEY, slots(SimSlot::isInCluster))
                                : Receptionist.listing(SlotProtocol.KEY, slots(SimSlot::isListed)));
    }

    void onListingChanged() {
        if (listingDue) {
            return;
        }
        listingDue = true;
        world.schedule(world.random.nextInt(20) * MS, () -> {
            listingDue = false;
            List<Set<ActorRef<SlotProtocol.ToSlot>>> current =
                    List.of(slots(SimSlot::isListed), slots(SimSlot::isInCluster));
            if (!current.equals(listings)) {
                listings = current;
                subscriptions.forEach(this::sendListing);
            }
        });
    }

    // ---- faults

    /** Pauses the process, as SIGSTOP and SIGCONT would. */
    void pause(long durationNs) {
        pausedUntilNs = world.now() + durationNs;
        disturbance.extend(durationNs);
    }

    boolean canBeSuperseded() {
        return serving && !shuttingDown && !takeoverDue && superseded == null;
    }

    /**
     * Freezes the process until the other control node has taken over.
     *
     * @param takeoverNs the time until the other node starts its scheduler
     * @param frozenNs the further time until the superseded process wakes
     * @param awakeNs the time after which it learns of its removal and ends. It must be below the 10 s after which a scheduler
     *     takes the journal back, because the lease that prevents this needs PostgreSQL
     */
    void supersede(long takeoverNs, long frozenNs, long awakeNs) {
        pause(takeoverNs + 1);
        takeoverDue = true;
        long frozen = process;
        world.schedule(takeoverNs, () -> {
            takeoverDue = false;
            if (process == frozen && !shuttingDown) {
                takeOver(frozenNs, awakeNs);
            }
        });
    }

    private void takeOver(long frozenNs, long awakeNs) {
        world.note(() -> "another control node takes over");
        world.observe(each -> each.onControlLost(world, false));
        world.observe(Invariant::onTakeover);
        world.count(Situation.TAKEOVER);
        superseded = new Superseded(actors, scheduler, world.now() + frozenNs);
        actors = actors.other();
        endProcess();
        world.jobs.forEach(job -> job.ifLaunched(SimLauncher.Launch::detach));
        world.user.onConnectionLost();
        disturbance.extend(frozenNs + awakeNs);
        world.schedule(frozenNs, () -> world.note(() -> "the superseded control node wakes"));
        world.schedule(frozenNs + awakeNs, this::stopSuperseded);
        start();
    }

    private void stopSuperseded() {
        if (superseded != null) {
            stopActors(superseded.actors, superseded.scheduler);
            superseded = null;
        }
    }

    /** Ends the process in order, as SIGTERM does. The node's own workers end with it. */
    void shutDown() {
        if (!up || shuttingDown) {
            return;
        }
        shuttingDown = true;
        world.jobs.forEach(job -> world.observe(each -> each.onShutdown(job)));
        long ending = process;
        tell(new JobScheduler.Suspend(SimRef.on(
                "control",
                "shutdown",
                answer -> world.schedule(0, () -> {
                    if (process == ending) {
                        end(true);
                        if (world.random.nextBoolean()) {
                            world.slots.forEach(SimSlot::kill);
                        }
                    }
                }))));
    }

    void kill() {
        if (up) {
            end(false);
        }
    }

    private void end(boolean orderly) {
        world.observe(each -> each.onControlLost(world, orderly));
        stop();
        long downNs = 100 * MS + world.random.nextInt(3000) * MS;
        disturbance.extend(downNs);
        world.schedule(downNs, this::start);
        Map<String, Long> awayNs = new HashMap<>();
        for (SimSlot slot : world.slots) {
            slot.leaveClusterFor(
                    awayNs.computeIfAbsent(slot.id.node(), host -> downNs + world.random.nextInt(rejoinMs) * MS));
        }
    }

    /** Makes the other control node the one that starts after a {@link #kill}. */
    void startOnTheOtherNode() {
        actors = actors.other();
        actors.enter(world);
    }

    /** Stops all actors. Whatever they do from now on has no effect. */
    private void stop() {
        if (up) {
            endProcess();
            List<WitnessLink.Address> witnesses = world.witnesses.actors();
            actors.inGuardian(context -> witnesses.forEach(witness -> context.stop(witness.actor())));
            stopActors(actors, scheduler);
            world.user.onConnectionLost();
        }
    }

    private void endProcess() {
        up = false;
        serving = false;
        shuttingDown = false;
        process++;
        pausedUntilNs = 0;
        subscriptions.clear();
    }

    private void stopActors(SimActors system, ActorRef<JobScheduler.Command> root) {
        system.inGuardian(context -> context.stop(root));
        world.journal.onProcessEnded(system);
        system.run();
    }

    /** Leaves both actor systems empty for the next schedule. */
    void close() {
        stop();
        stopSuperseded();
    }

    void cutPower() {
        kill();
        world.journal.onPowerCut();
        world.jobs.forEach(SimJob::dropUnsyncedSteps);
    }

    /** Simulates a failover to a machine whose copies of the runs' files are stale. */
    void killAndLoseDisk() {
        if (up) {
            kill();
            world.jobs.forEach(SimJob::loseFiles);
        }
    }
}
