package org.steelworks.core.simulation;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.SlotClaim;

/** A slot and its worker process. The production {@link SlotClaim} decides which run it serves. */
public final class SimSlot {
    private static final long LIVENESS_TIMEOUT_NS = 2_000 * MS;

    public final WorkerId id;
    /** Receives a copy of everything that the process sends to its coordinator. */
    Consumer<WorkerProtocol.FromWorker> tap = message -> {};
    /** Whether the network drops the next answer to a claim. */
    boolean losesAnswerToClaim;

    public final Disturbance disturbance;

    private final SimWorld world;
    private final Deque<Runnable> queuedInputs = new ArrayDeque<>();
    /** The coordinators' addresses as this slot sees them, across the network. */
    private final Map<SimRunFiles, ActorRef<SlotProtocol.FromSlot>> coordinators = new HashMap<>();

    /** The device of each process, by its incarnation. */
    private final Map<Long, SimCard> cardsOfProcesses = new HashMap<>();

    private SimCard card;
    private ActorRef<SlotProtocol.ToSlot> ref;
    private SlotClaim claim;
    private SlotProtocol.Deliver plan;
    private int memberships;
    private boolean inCluster;
    private long inClusterSinceNs;
    private boolean listed;
    private boolean drained;
    /** The node's copy of the exclusion, or null. */
    private Exclusion exclusion;

    /** Null while no process runs. */
    private Member member;
    /** Null unless the process has opened a run. */
    private SimWorker worker;

    private long incarnation;
    private int hardwareVersion;
    private long pausedUntilNs;
    private long responsiveSinceNs;
    private long lastHeardNs;

    SimSlot(SimWorld world, WorkerId id) {
        this.world = world;
        this.id = id;
        this.disturbance = new Disturbance(world);
        this.card = new SimCard(id.toString(), false);
        renewActor();
    }

    ActorRef<SlotProtocol.ToSlot> ref() {
        return ref;
    }

    SimWorker worker() {
        return worker;
    }

    SimCard card() {
        return card;
    }

    SimCard cardOf(Member process) {
        return cardsOfProcesses.get(process.incarnation());
    }

    boolean hasUsed(SimCard used) {
        return card.equals(used) || cardsOfProcesses.containsValue(used);
    }

    boolean hasUsedOnly(SimCard used) {
        return card.equals(used) && cardsOfProcesses.values().stream().allMatch(used::equals);
    }

    boolean isListed() {
        return inCluster && listed;
    }

    boolean isInCluster() {
        return inCluster;
    }

    /** Whether the node has been a member of the cluster for this long. */
    public boolean isInClusterFor(long ns) {
        return inCluster && world.now() - inClusterSinceNs > ns;
    }

    public boolean isExcluded() {
        return exclusion != null;
    }

    public boolean isInService() {
        return inCluster && !drained && !isExcluded();
    }

    public boolean isClaimedBy(SimRunFiles coordinator) {
        return claim.coordinator() != null && claim.coordinator().equals(coordinators.get(coordinator));
    }

    /** Whether the process is in the newest generation of an open run. */
    public boolean isMember() {
        return worker != null
                && worker.job.files.isOpen()
                && worker.job.plan != null
                && worker.job.plan.generation().indexOf(worker.member) >= 0;
    }

    boolean isPaused() {
        return world.now() < pausedUntilNs;
    }

    /** Whether the process has been running, reachable and not paused for this long. */
    public boolean isResponsiveFor(long ns) {
        return member != null && world.now() - responsiveSinceNs > ns && world.network.isReachableFor(id.slot(), ns);
    }

    /** The job that has claimed the slot. */
    public Optional<SimJob> job() {
        return Optional.ofNullable(claim.setup())
                .map(setup -> world.job(setup.run().toString()));
    }

    /** Notes a fault of the slot, which also affects the run that it serves. */
    void disturbFor(long durationNs) {
        disturbance.extend(durationNs);
        job().ifPresent(job -> job.disturbance.extend(durationNs));
    }

    // ---- the node

    /** Starts the slot's node. */
    void boot() {
        startProcess();
        joinCluster();
    }

    private void joinCluster() {
        inCluster = true;
        inClusterSinceNs = world.now();
        applyServiceState();
    }

    /** The node starts a new actor system, and keeps its process and its claim. */
    void leaveClusterFor(long durationNs) {
        if (incarnation == 0) {
            return;
        }
        inCluster = false;
        renewActor();
        world.control.onListingChanged();
        disturbFor(durationNs);
        int membership = memberships;
        world.schedule(durationNs, () -> {
            if (memberships == membership) {
                joinCluster();
            }
        });
    }

    private void renewActor() {
        int membership = ++memberships;
        ref = SimRef.on(
                id.node(), "slot-" + (10_000 + id.slot()) + "-" + membership, message -> onSent(message, membership));
        RunSetup setup = claim == null ? null : claim.setup();
        claim = new SlotClaim(id, () -> card.uuid(), () -> "", ref, false);
        claim.resume(setup, false);
        coordinators.clear();
        plan = null;
    }

    void setDrained(boolean next) {
        drained = next;
        applyServiceState();
    }

    /** The machine is replaced by one with the same name and device, whose node folder is empty. */
    void loseNodeFolder() {
        exclusion = null;
        kill();
        leaveClusterFor(world.random.nextInt(3000) * MS);
    }

    /** Changes the device. A node that has started is stopped for that. Its copy of an exclusion stays. */
    void restartWith(SimCard next) {
        card = next;
        if (incarnation == 0) {
            renewActor();
        } else {
            kill();
            leaveClusterFor(world.random.nextInt(3000) * MS);
        }
    }

    private void applyServiceState() {
        if (!drained && !isExcluded()) {
            listed = true;
        } else if (claim.askToLeave()) {
            world.schedule(250 * MS, this::applyServiceState);
        } else {
            leaveRun(null);
            listed = false;
        }
        world.control.onListingChanged();
    }

    // ---- messages from coordinators

    /** Runs on the control node. */
    private void onSent(SlotProtocol.ToSlot message, int membership) {
        if (!world.control.isHeard()) {
            return;
        }
        SimRunFiles sender = message instanceof SlotProtocol.Claim request
                ? world.job(request.setup().run().toString()).files
                : null;
        world.network.message(SimNetwork.CONTROL, id.slot(), () -> {
            if (membership == memberships && message instanceof SlotProtocol.Claim request) {
                onClaim(request, sender);
            } else if (membership == memberships) {
                onMessage(message);
            }
        });
    }

    private void onClaim(SlotProtocol.Claim sent, SimRunFiles sender) {
        ActorRef<SlotProtocol.FromSlot> coordinator = coordinators.computeIfAbsent(
                sender, key -> SimRef.on("control", "coordinator", reply -> send(sent.coordinator(), reply)));
        SlotProtocol.Claim request = new SlotProtocol.Claim(sent.setup(), coordinator);
        if (!isInService()) {
            claim.confirm(request);
            return;
        }
        SlotClaim.Decision decision = claim.decide(request, world.now());
        if (decision == SlotClaim.Decision.BUSY) {
            claim.refuse(request);
            return;
        }
        if (decision == SlotClaim.Decision.TAKE_OVER || claim.isOutdatedBy(request.setup())) {
            leaveRun(null);
        }
        claim.take(request);
        if (sender.isAbandoned()) {
            onCoordinatorGone(sender);
        }
        enterRun();
    }

    private void send(ActorRef<SlotProtocol.FromSlot> coordinator, SlotProtocol.FromSlot message) {
        if (losesAnswerToClaim && message instanceof SlotProtocol.Claimed) {
            losesAnswerToClaim = false;
        } else {
            world.network.message(id.slot(), SimNetwork.CONTROL, () -> coordinator.tell(message));
        }
    }

    void onCoordinatorGone(SimRunFiles gone) {
        if (coordinators.containsKey(gone)) {
            claim.coordinatorGone(coordinators.get(gone), world.now());
        }
    }

    private void onMessage(SlotProtocol.ToSlot message) {
        if (message instanceof SlotProtocol.Deliver deliver && deliver.member().equals(member)) {
            if (deliver.message() instanceof WorkerProtocol.Enter) {
                plan = deliver;
                claim.acknowledgePlan(member, plannedGeneration(member));
            }
            tellProcess(deliver.message());
        } else if (message instanceof SlotProtocol.RepeatPlan repeat) {
            if (plannedGeneration(repeat.member()) != repeat.generation()) {
                claim.acknowledgePlan(repeat.member(), plannedGeneration(repeat.member()));
            } else if (repeat.member().equals(member)) {
                tellProcess(plan.message());
            }
        } else if (message instanceof SlotProtocol.Expel expel && expel.member().equals(member)) {
            kill();
        } else if (message instanceof SlotProtocol.ExpelIfSilent expel) {
            long sinceNs = world.now();
            world.schedule(LIVENESS_TIMEOUT_NS, () -> {
                if (expel.member().equals(member) && lastHeardNs < sinceNs) {
                    kill();
                }
            });
        } else if (message instanceof SlotProtocol.Release release && claim.serves(release.run())) {
            leaveRun(release.reason());
        } else if (message instanceof SlotProtocol.Inspect inspect) {
            SlotProtocol.Inspected answer = new SlotProtocol.Inspected(
                    ref, new DeviceRecord.Present(id.toString(), card.uuid(), exclusion), world.kinds.of(this));
            world.network.message(
                    id.slot(), SimNetwork.CONTROL, () -> inspect.replyTo().tell(answer));
        } else if (message instanceof SlotProtocol.Exclude recorded && Objects.equals(exclusion, recorded.expected())) {
            exclusion = recorded.next();
            if (isExcluded()) {
                world.observe(each -> each.onExcluded(world, this));
                world.user.onExcluded(this);
            } else {
                world.observe(each -> each.onReadmitted(world, this));
            }
            applyServiceState();
        }
    }

    private long plannedGeneration(Member planned) {
        return plan != null && plan.member().equals(planned) && plan.message() instanceof WorkerProtocol.Enter enter
                ? enter.plan().generation().number()
                : 0;
    }

    /** @param releaseReason null unless the run has released the slot */
    private void leaveRun(String releaseReason) {
        if (claim.run() != null) {
            world.trace(() -> id + " leaves " + claim.run() + ": " + releaseReason);
        }
        plan = null;
        claim.clear();
        runWhenUnpaused(() -> {
            if (worker != null && releaseReason != null) {
                world.observe(each -> each.onReleased(worker, releaseReason));
            }
            closeRun();
        });
    }

    // ---- the process

    private void startProcess() {
        member = new Member(id, ++incarnation);
        cardsOfProcesses.put(incarnation, card);
        hardwareVersion = world.hardwareVersion;
        pausedUntilNs = 0;
        responsiveSinceNs = world.now();
        enterRun();
    }

    private void enterRun() {
        RunSetup setup = claim.setup();
        if (setup != null) {
            runWhenUnpaused(() -> {
                if (worker == null) {
                    worker = new SimWorker(
                            world, world.job(setup.run().toString()), this, member, setup, hardwareVersion);
                } else {
                    worker.offer();
                }
            });
        }
    }

    private void closeRun() {
        if (worker != null) {
            worker.close();
            worker = null;
        }
    }

    private void tellProcess(WorkerProtocol.ToWorker message) {
        runWhenUnpaused(() -> {
            if (worker != null) {
                worker.onMessage(message);
            }
        });
    }

    void onFromProcess(WorkerProtocol.FromWorker message) {
        lastHeardNs = world.now();
        tap.accept(message);
        claim.forwardToCoordinator(message);
    }

    /** Runs the action now, or when the paused process resumes. A restart drops it. */
    void runWhenUnpaused(Runnable action) {
        if (member != null && (isPaused() || !queuedInputs.isEmpty())) {
            queuedInputs.add(action);
        } else if (member != null) {
            action.run();
        }
    }

    void kill() {
        if (member != null) {
            killFor(300 * MS + world.random.nextInt(3000) * MS);
        }
    }

    /** Kills the running process, and starts the next one after this time. */
    void killFor(long downNs) {
        world.trace(() -> member + " ends");
        world.countIf(worker != null && worker.job.runJournalWentBack, Situation.KILL_DURING_A_RECOVERY);
        long dead = incarnation;
        member = null;
        queuedInputs.clear();
        closeRun();
        disturbFor(0);
        world.schedule(
                5 * MS + world.random.nextInt(50) * MS, () -> claim.reportExit(dead, Reason.plain("killed"), false));
        world.schedule(downNs, this::startProcess);
    }

    /** Pauses the process, as SIGSTOP and SIGCONT would. */
    void pause(long durationNs) {
        pausedUntilNs = world.now() + durationNs;
        responsiveSinceNs = pausedUntilNs;
        disturbFor(durationNs);
        world.schedule(durationNs + 1, () -> {
            while (!isPaused() && !queuedInputs.isEmpty()) {
                queuedInputs.poll().run();
            }
        });
    }

    void ifWorking(Consumer<SimWorker> action) {
        if (worker != null) {
            action.accept(worker);
        }
    }

    String describe() {
        return id
                + (member == null ? " dead" : worker == null ? " idle" : " " + worker.describe())
                + (claim.run() == null ? "" : ", claimed by " + claim.run())
                + (isPaused() ? ", paused" : "")
                + (isInService() ? "" : ", out of service");
    }
}
