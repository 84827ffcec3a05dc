package org.steelworks.core.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.step.StepMachine;

/**
 * A deterministic simulation of the step protocol. Runs one seeded schedule in virtual time, with workers, a
 * coordinator and links that drop, duplicate and delay messages. It injects kills, hangs and partitions, and checks
 * every result against a fault-free reference run.
 */
final class SimWorld {
    private static final long MS = 1_000_000L;
    private static final long FLAP_MS = 2000;
    /** Whether a single schedule is replayed with a trace. */
    static final boolean REPLAY = Long.getLong("steel.seed") != null && Integer.getInteger("steel.schedules") == null;
    /** The duration of a long leaf, as a multiple of a normal step. */
    static final int LONG_LEAF_FACTOR = 50;
    /** The number of steps between long leaves. It exceeds the number needed to estimate the normal step time. */
    private static final int LONG_LEAF_INTERVAL = 7;

    private static final int LONG_LEAF_SEED_INTERVAL = 50;
    private static final int SCALE_UP_SEED_INTERVAL = 5;
    /**
     * One in this many schedules draws its durations from the full range, which takes about 100 times as long to
     * simulate.
     */
    private static final int SLOW_SEED_INTERVAL = 250;

    /** A directed link. Each endpoint is a slot, or -1 for the coordinator. */
    private record Link(int from, int to) {}

    private record Event(long atNs, long order, Runnable action) {}

    final SplittableRandom random;
    /** The reference run, including all data changes that have been assigned a step. */
    SimValues reference;

    final int slots;
    final int replicas;
    final int minWorkers;
    final List<SimWorker> workers = new ArrayList<>();
    final SimCoordinator coordinator;
    final ReplicationChecker copies = new ReplicationChecker(this);
    /** The published checkpoints, which survive process crashes. */
    final Map<Long, SimState> checkpoints = new HashMap<>();

    final List<Decision> ledger = new ArrayList<>();
    /** The number of data changes not yet assigned a step. */
    int pendingDataChanges;

    DataPlace dataChangePoint = DataPlace.NONE;
    /** How many times all machines were replaced by ones with different numerics. */
    int hardwareVersion;
    /** The hardware version of the run's newest chapter. */
    int chapterHardwareVersion;
    /** The last step before the newest chapter. */
    long chapterStartStep;

    /** The highest step that the ledger had reached when files were lost. */
    long maxStepAtFileLoss;

    GenerationPlan journal;
    /** The journal database is unavailable until this time. */
    long journalDownUntilNs;

    /** Whether the ledger and checkpoints cannot be written. */
    boolean diskFull;
    /** Whether the schedule spares a worker, so that losing the coordinator's queued records must cost no step. */
    boolean anyWorkerHasAllDecisions;

    boolean ended;
    /** Whether some worker's state contains a flipped bit or was derived from one. */
    boolean corrupted;
    /** The number of injected bit flips. */
    int bitFlips;

    int rollbacks;
    String failure;
    int checkpointFallbacks;
    int stops;
    int suspends;
    /** The number of frames dropped because their generation differed from the receiver's. */
    int staleFramesDropped;
    /** Whether workers read gradients in one another's memory instead of sending them. */
    final boolean sharedMemory;
    /** The number of shared-memory reads that found their data invalidated. */
    int staleReads;
    /** Each host's shared copy of the weights, by the name of its file. */
    final Map<String, SimMachineWeights> machineWeights = new HashMap<>();

    /** The number of computations that read a machine's shared copy of the weights. */
    long sharedWeightReads;

    /** The number of times that a worker gave up the shared copy, because another could not map it. */
    long sharingRefusals;

    /** The number of computations that started before their worker had updated its replicas. */
    long deferredReplicaUpdates;

    /** Whether bucket state transfers are slow. */
    final boolean slowCopies;
    /** The number of gradient reductions that finished during the backward pass. */
    long overlappedReductions;
    /** The number of computations that were requested during an update. */
    long overlappedUpdates;
    /** The last step of each finished chapter. A validation missed at such a step is never rerun. */
    private final Set<Long> chapterEnds = new HashSet<>();
    /** The number of bucket states received during training. */
    int backgroundCopies;
    /** The number of checkpoint loads on a machine that stores only part of the checkpoint. */
    int partialLoads;
    /** The number of gradient reductions done within a machine before sending to another machine. */
    int intraMachineReductions;

    /** By host, the buckets of weights that other hosts sent to its workers while those were catching up. */
    final Map<String, Integer> catchUpWeightsByHost = new HashMap<>();
    /** The slots of all workers that the coordinator has expelled. */
    final Set<Integer> expelledSlots = new HashSet<>();
    /** The number of reports of an overdue step. */
    int overdueReports;

    /** If positive, the time of each leaf, which then dominates a step. */
    long leafNs;

    /** The factor on the first worker's {@link #leafNs}. */
    double slowdown = 1;

    /** The worker whose device computes NaN whenever it has peers, or -1. Alone, it would look like bad data. */
    int nanSlot = -1;

    boolean nanSlotExcluded;
    /** The workers reported as slow, each with the step at which that first happened. */
    final Map<String, Long> reportedSlow = new TreeMap<>();
    /** Whether some leaves take fifty times as long as others. */
    final boolean longLeaves;

    final SimDurations durations;
    final SimDeviceFaults devices;
    /** Time between timed checkpoints, or 0. */
    final long saveEveryNs;

    final Set<Long> timedCheckpoints = new HashSet<>();
    /** The number of generations formed. */
    int generations;
    /** The number of validations that a stop interrupted and a later generation completed. */
    int resumedValidations;
    /** Whether it is an error when a worker does the same load, validation batch or snapshot twice. */
    boolean failOnRepeatedWork;

    boolean endedOnNonFiniteStep;
    /** Whether {@code train.non_finite} is {@code skip}. */
    final boolean skipNonFinite;

    final Map<String, Integer> faultCounts = new TreeMap<>();

    /** The reference runs from before each data change, keyed by the last generation that used the old data. */
    private final NavigableMap<Long, SimValues> referenceByLastGeneration = new TreeMap<>();

    private final PriorityQueue<Event> queue = new PriorityQueue<>(
            (a, b) -> a.atNs != b.atNs ? Long.compare(a.atNs, b.atNs) : Long.compare(a.order, b.order));
    private final Map<Link, Long> controlBusyUntil = new HashMap<>();
    private final Set<Link> blockedLinks = new HashSet<>();
    private final Map<Integer, Long> blockedUntilNs = new HashMap<>();
    /** The time until which each host's router forwards nothing. */
    private final Map<String, Long> routerDownUntilNs = new HashMap<>();

    private final long seed;
    private final double lossRate;
    private final double duplicateRate;
    private final double faultRate;
    private final long faultsEndNs;
    private final double chanceFactor;
    private final long minTickNs;
    private int nonFiniteInjections;
    private long nowNs;
    private long order;
    long events;

    /** Creates a schedule with random faults. */
    SimWorld(long seed) {
        this(seed, true, seed % SLOW_SEED_INTERVAL == 1, false);
    }

    /** Creates a fault-free schedule with early joins and very uneven leaves. No worker should be reported as slow. */
    static SimWorld faultFree(long seed) {
        return new SimWorld(seed, false, false, false);
    }

    /** Creates a fault-free schedule in which training starts only when all workers have joined. */
    static SimWorld withFixedWorkers(long seed, boolean slow) {
        return new SimWorld(seed, false, slow, true);
    }

    /**
     * Creates a fault-free schedule with slow operations, in which the same workers form new generations at random
     * times.
     */
    static SimWorld withNewGenerations(long seed) {
        SimWorld world = withFixedWorkers(seed, true);
        world.failOnRepeatedWork = true;
        for (int i = 0; i < 6; i++) {
            world.schedule(world.randomDelay(i < 2 ? 300 : 3000), world.coordinator::feedMoved);
        }
        return world;
    }

    /** Returns a random delay below {@code withinMs}, scaled to this schedule's operation durations. */
    private long randomDelay(int withinMs) {
        return random.nextInt(withinMs) * MS * durations.faultIntervalScale();
    }

    /** Makes every leaf take a second. Call it before {@link #run}. */
    void useTimedLeaves(int leaves, int steps) {
        leafNs = 1000 * MS;
        reference = new SimValues(leaves, 4, steps, 10, steps, 0, false);
        coordinator.start();
    }

    /** Creates a schedule whose only fault is a bit flip in one worker's memory. */
    static SimWorld withBitFlip(long seed) {
        SimWorld world = faultFree(seed);
        world.schedule(world.random.nextInt(5000) * MS, world::injectBitFlip);
        return world;
    }

    /**
     * Creates a cluster of equal machines. It has no faults until {@link SimFleet} injects them.
     *
     * @param joining the number of machines, at the end, whose workers are not started
     * @param lossy whether frames are occasionally lost or duplicated, and operations delayed
     */
    SimWorld(long seed, SimFleet.Size size, int joining, int steps, boolean lossy) {
        this.seed = seed;
        durations = new SimDurations(seed, false);
        random = new SplittableRandom(seed);
        devices = new SimDeviceFaults(this, seed);
        slots = size.machines() * size.workersPerMachine();
        replicas = 2;
        minWorkers = slots - joining * size.workersPerMachine();
        saveEveryNs = 0;
        longLeaves = false;
        skipNonFinite = false;
        reference = new SimValues(slots + random.nextInt(slots), size.buckets(), steps, 4, 5, 0, seed % 3 == 2);
        lossRate = 0.02;
        duplicateRate = 0.02;
        faultRate = 0;
        faultsEndNs = lossy ? 600_000 * MS : 0;
        // Each step has the usual number of mishaps, however many workers take part.
        chanceFactor = 3.0 / slots;
        minTickNs = 25 * MS;
        sharedMemory = seed % 2 == 1;
        slowCopies = false;
        coordinator = new SimCoordinator(this);
        for (int slot = 0; slot < slots; slot++) {
            SimWorker worker = new SimWorker(this, new WorkerId("host-" + slot / size.workersPerMachine(), slot), slot);
            workers.add(worker);
            if (slot < minWorkers) {
                schedule(random.nextInt(300) * MS, worker::start);
            }
        }
        coordinator.start();
    }

    private SimWorld(long seed, boolean injectFaults, boolean slow, boolean waitForAllWorkers) {
        this.seed = seed;
        chanceFactor = 1;
        minTickNs = 0;
        durations = new SimDurations(seed, slow);
        random = new SplittableRandom(seed);
        devices = new SimDeviceFaults(this, seed);
        slots = 1 + random.nextInt(6);
        int leaves = slots + random.nextInt(17 - slots);
        // Force rebalancing with few replicas, more buckets than workers, and workers that join late.
        boolean growing = injectFaults && !slow && seed % SCALE_UP_SEED_INTERVAL == 2;
        int maxCount = growing ? (slots + 1) / 2 : slots;
        replicas = 1 + random.nextInt(maxCount);
        minWorkers = waitForAllWorkers ? slots : 1 + random.nextInt(maxCount);
        saveEveryNs = random.nextBoolean() ? 0 : (1 + randomDelay(1000));
        int steps = 3 + random.nextInt(8) + ((injectFaults && !growing) || slow ? 0 : LONG_LEAF_INTERVAL);
        longLeaves = !slow && (!injectFaults || seed % LONG_LEAF_SEED_INTERVAL == 0);
        skipNonFinite = random.nextInt(4) > 0;
        reference = new SimValues(
                leaves,
                1 + random.nextInt(4) + (growing ? slots : 0),
                steps,
                1 + random.nextInt(4),
                1 + random.nextInt(5),
                random.nextInt(10) == 0 && !waitForAllWorkers ? 1 + random.nextInt(steps) : 0,
                injectFaults && seed % 7 == 3);
        lossRate = random.nextInt(3) * 0.02;
        duplicateRate = random.nextInt(3) * 0.02;
        faultRate = 0.5 + random.nextDouble() * 3;
        faultsEndNs = injectFaults ? (3 + random.nextInt(15)) * 1000L * MS * durations.faultIntervalScale() : 0;
        sharedMemory = seed % 2 == 1;
        slowCopies = random.nextInt(4) == 0;
        int hosts = 1 + random.nextInt(3);
        coordinator = new SimCoordinator(this);
        for (int slot = 0; slot < slots; slot++) {
            SimWorker worker = new SimWorker(this, new WorkerId("host-" + random.nextInt(hosts), slot), slot);
            workers.add(worker);
            schedule(random.nextInt(3000) * MS / (slot < minWorkers ? 10 : 1), worker::start);
        }
        coordinator.start();
        if (injectFaults) {
            scheduleFaults();
        }
    }

    /** Returns whether the range contains the step's long leaf. */
    boolean containsLongLeaf(long step, LeafRange leaves) {
        int leaf = (int) (step * 31 % reference.leaves);
        return leafNs == 0
                && longLeaves
                && step % LONG_LEAF_INTERVAL == 0
                && leaf >= leaves.from()
                && leaf < leaves.to();
    }

    private void scheduleFaults() {
        schedule(randomDelay(1500), this::fault);
        scheduleFault();
        if (random.nextInt(8) == 0) {
            schedule(randomDelay(3000), () -> {
                countFault("stop");
                coordinator.stop();
            });
        }
        if (random.nextInt(4) == 0) {
            for (int i = 1 + random.nextInt(3); i > 0; i--) {
                schedule(randomDelay(6000), () -> {
                    countFault("suspend");
                    coordinator.suspend();
                });
            }
        }
        if (random.nextInt(4) == 0) {
            schedule(randomDelay(6000), () -> {
                countFault("database away");
                journalDownUntilNs = nowNs + random.nextInt(60_000) * MS;
            });
        }
        if (random.nextInt(3) == 0) {
            for (int i = 1 + random.nextInt(3); i > 0; i--) {
                schedule(randomDelay(5000), this::changeData);
            }
        }
        if (random.nextInt(5) == 0) {
            for (int i = 1 + random.nextInt(2); i > 0; i--) {
                schedule(randomDelay(6000), this::replaceMachines);
            }
        }
        if (random.nextInt(3) == 0) {
            for (int i = 1 + random.nextInt(3); i > 0; i--) {
                schedule(randomDelay(5000), () -> {
                    countFault("feed moved");
                    coordinator.feedMoved();
                });
            }
        }
        if (random.nextInt(4) == 0) {
            schedule(randomDelay(4000), () -> {
                countFault("disk full");
                diskFull = true;
                schedule(randomDelay(20_000), this::freeSpace);
            });
        }
    }

    void freeSpace() {
        diskFull = false;
        coordinator.onSpaceFreed();
    }

    /** Runs the action once, as soon as the condition holds. */
    void when(BooleanSupplier condition, Runnable action) {
        schedule(tickNs(5 * MS), () -> {
            if (condition.getAsBoolean()) {
                action.run();
            } else {
                when(condition, action);
            }
        });
    }

    /** Replaces every machine with one that has a different fingerprint. */
    private void replaceMachines() {
        // A faulty device stays alive, so its machine is not replaced.
        if (!ended && !corrupted) {
            countFault("machines replaced");
            hardwareVersion++;
            workers.forEach(SimWorker::kill);
        }
    }

    /** Durably starts a chapter at the newest checkpoint and discards later steps. */
    void beginChapter(int newHardwareVersion) {
        chapterHardwareVersion = newHardwareVersion;
        chapterStartStep = checkpoints.keySet().stream().mapToLong(s -> s).max().orElse(0);
        ledger.subList((int) chapterStartStep, ledger.size()).clear();
        chapterEnds.add(chapterStartStep);
        reference = reference.withChapterAfter(chapterStartStep);
        trace(() -> "chapter " + chapterHardwareVersion + " begins behind step " + chapterStartStep);
    }

    /**
     * Simulates failover to stale copies of the run's files. Drops a random tail of the ledger, the checkpoints after
     * its new end, and some older ones.
     */
    void loseFiles() {
        maxStepAtFileLoss = Math.max(maxStepAtFileLoss, ledger.size());
        long minStep = Math.max(chapterStartStep, dataChangePoint.step());
        long kept = Math.min(ledger.size(), minStep + random.nextLong(Math.max(1, ledger.size() + 1 - minStep)));
        ledger.subList((int) kept, ledger.size()).clear();
        checkpoints.keySet().removeIf(step -> step > kept || (step > chapterStartStep && random.nextInt(3) == 0));
        trace(() -> "files lost behind step " + kept + ", checkpoints left " + checkpoints.keySet());
    }

    /** Requests a data change in any phase of the run. The protocol treats added data and new mixture weights alike. */
    private void changeData() {
        countFault("data changed");
        pendingDataChanges++;
        coordinator.onDataChanged();
    }

    /** Durably assigns the step after which all pending data changes take effect. */
    void commitDataChanges(DataPlace requested) {
        if (pendingDataChanges == 0) {
            return;
        }
        pendingDataChanges = 0;
        long after = Math.max(Math.max(requested.step(), dataChangePoint.step()), ledger.size());
        dataChangePoint = new DataPlace(after, requested.generation());
        referenceByLastGeneration.putIfAbsent(requested.generation() - 1, reference);
        reference = reference.withDataChangeAfter(after);
        trace(() -> "data come in: " + dataChangePoint);
    }

    /** Returns the reference values for a generation. */
    SimValues referenceFor(long generation) {
        Map.Entry<Long, SimValues> before = referenceByLastGeneration.ceilingEntry(generation);
        return before == null ? reference : before.getValue();
    }

    private void countFault(String fault) {
        faultCounts.merge(fault, 1, Integer::sum);
    }

    long now() {
        return nowNs;
    }

    /** Simulates until training ends. Throws if an invariant is violated. */
    void run() {
        try {
            simulate();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(
                    "replay with -Dsteel.seed=" + seed + " and without -Dsteel.schedules: " + e.getMessage(), e);
        }
    }

    private void simulate() {
        long limitNs = faultsEndNs
                + 600_000 * MS * (1 + durations.faultIntervalScale())
                + leafNs * reference.leaves * reference.steps;
        while (!ended) {
            Event event = queue.poll();
            if (event == null || event.atNs > limitNs) {
                throw new AssertionError("no end by " + nowNs / MS + " ms: " + describe());
            }
            nowNs = event.atNs;
            events++;
            event.action.run();
            if (failure != null) {
                throw new AssertionError(failure + " at " + nowNs / MS + " ms: " + describe());
            }
        }
        if (endedOnNonFiniteStep || devices.admitsDoubt()) {
            return;
        }
        check(
                ledger.size() == reference.steps,
                "the ledger has " + ledger.size() + " of " + reference.steps + " steps");
        for (Decision recorded : ledger) {
            check(
                    recorded.gradientDigest()
                            .equals(reference.decision(recorded.step()).gradientDigest()),
                    "step " + recorded.step() + " stays wrong");
            boolean maySkipValidation = maxStepAtFileLoss > 0 || chapterEnds.contains(recorded.step());
            check(!lacksValidation(recorded) || maySkipValidation, "step " + recorded.step() + " was never validated");
        }
        SimState last = checkpoints.get(reference.steps);
        check(last != null, "no checkpoint of the last step");
        for (int b = 0; b < reference.buckets; b++) {
            check(last.equals(reference.state(reference.steps), b), "the last checkpoint differs in bucket " + b);
        }
    }

    static boolean lacksValidation(Decision decision) {
        return decision.validationLoss() != null && decision.validationLoss().isNaN();
    }

    String describe() {
        StringBuilder text = new StringBuilder("V=" + reference.leaves + " buckets=" + reference.buckets + " steps="
                + reference.steps + " R=" + replicas + " ledger=" + ledger.size() + " " + coordinator.describe());
        for (SimWorker worker : workers) {
            text.append("\n  ").append(worker.describe());
        }
        return text.toString();
    }

    void check(boolean condition, String message) {
        if (!condition) {
            throw new AssertionError(message + " at " + nowNs / MS + " ms: " + describe());
        }
    }

    /** Like {@link #check}, but tolerates a mismatch while an injected bit flip is in effect. */
    void checkUnlessCorrupted(boolean condition, String message) {
        check(condition || corrupted, message);
    }

    /** Injects a bit flip as soon as it would be detectable. */
    private void injectBitFlip() {
        if (!ended && !workers.get(random.nextInt(slots)).flipWeightBit()) {
            schedule(20 * MS, this::injectBitFlip);
        } else if (!ended) {
            corrupted = true;
            bitFlips++;
        }
    }

    /** Rolls back to the newest checkpoint at or before the last trusted step. */
    void rollBackTo(long lastTrustedStep) {
        check(corrupted, "the state is doubted though nothing is wrong with it");
        check(
                devices.fault != SimDeviceFaults.Fault.NONE
                        || ledger.size() - lastTrustedStep <= 2L * reference.spec.weightsDigestEvery() + 1,
                "the doubt comes late");
        checkpoints.keySet().removeIf(step -> step > lastTrustedStep);
        chapterStartStep = checkpoints.keySet().stream().mapToLong(s -> s).max().orElse(0);
        ledger.subList((int) chapterStartStep, ledger.size()).clear();
        rollbacks++;
        chapterEnds.add(chapterStartStep);
        trace(() -> "rolled back to " + chapterStartStep + " with " + devices.record);
    }

    void schedule(long delayNs, Runnable action) {
        queue.add(new Event(nowNs + delayNs, order++, action));
    }

    /** Prints a trace line during a {@link #REPLAY}. */
    void trace(java.util.function.Supplier<String> line) {
        if (REPLAY) {
            System.out.println(nowNs / MS + " ms " + line.get());
        }
    }

    /**
     * Returns the tick interval. After 30 s it grows to the heartbeat interval, which keeps hours of virtual time cheap
     * to simulate.
     */
    long tickNs(long usualNs) {
        return nowNs > 30_000 * MS ? StepMachine.HEARTBEAT_NS : Math.max(usualNs, minTickNs);
    }

    /** Whether workers start a step during the previous update, as GPU workers do. */
    boolean overlapsUpdates() {
        return Math.floorMod(seed, 5) == 4;
    }

    /** Whether the workers of a host try to share one copy of the weights, as GPU workers do. */
    boolean sharesWeights() {
        return sharedMemory && Math.floorMod(seed, 6) != 1;
    }

    boolean faultsEnded() {
        return nowNs >= faultsEndNs;
    }

    boolean chance(double rate) {
        return !faultsEnded() && random.nextDouble() < rate * chanceFactor;
    }

    /** Sends a frame between workers. It may be dropped, duplicated, delayed or reordered. */
    void sendFrame(int from, int to, Runnable delivery) {
        if (isBlocked(from, to) || chance(lossRate)) {
            return;
        }
        schedule(frameDelay(), () -> deliver(to, delivery));
        if (chance(duplicateRate)) {
            schedule(frameDelay() + random.nextInt(100) * MS, () -> deliver(to, delivery));
        }
    }

    /** Sends a small frame to several workers. Between hosts it passes the routers of both. */
    void sendRouted(SimWorker from, List<SimWorker> recipients, Consumer<SimWorker> delivery) {
        for (SimWorker to : recipients) {
            if (from.host().equals(to.host()) || (isRouterUp(from) && isRouterUp(to))) {
                sendFrame(from.id.slot(), to.id.slot(), () -> delivery.accept(to));
            }
        }
    }

    private boolean isRouterUp(SimWorker worker) {
        return nowNs >= routerDownUntilNs.getOrDefault(worker.host(), 0L);
    }

    /** Drops everything that a host's router should forward, as when it reconnects to its media driver. */
    void interruptRouter(String host, long durationNs) {
        routerDownUntilNs.put(host, nowNs + durationNs);
    }

    private long frameDelay() {
        return random.nextInt((int) (50 / chanceFactor)) == 0
                ? random.nextInt(200) * MS
                : 100_000 + random.nextInt(3_000_000);
    }

    /**
     * Sends a control message between the coordinator (-1) and a worker. Delivery is at most once and in order per
     * link.
     */
    void message(int from, int to, Runnable delivery) {
        if (isBlocked(from, to) || chance(lossRate)) {
            return;
        }
        Link link = new Link(from, to);
        long at = Math.max(controlBusyUntil.getOrDefault(link, 0L), nowNs + 200_000 + random.nextInt(5_000_000)) + 1;
        controlBusyUntil.put(link, at);
        schedule(at - nowNs, () -> deliver(to, delivery));
    }

    private void deliver(int to, Runnable delivery) {
        if (to < 0) {
            delivery.run();
        } else {
            workers.get(to).runWhenUnpaused(delivery);
        }
    }

    private boolean isBlocked(int from, int to) {
        return blockedLinks.contains(new Link(from, to));
    }

    // ---- faults

    private void scheduleFault() {
        schedule((long) (random.nextDouble() * 2000 * MS * durations.faultIntervalScale() / faultRate) + MS, () -> {
            if (!faultsEnded()) {
                fault();
                scheduleFault();
            }
        });
    }

    private void fault() {
        int targetSlot = random.nextInt(slots);
        switch (random.nextInt(19)) {
            case 0, 1, 2 -> {
                countFault("kill");
                workers.get(targetSlot).kill();
            }
            case 3 -> {
                countFault("hang");
                workers.get(targetSlot).pause(random.nextInt(12_000) * MS);
            }
            case 4 -> {
                countFault("partition");
                partition(targetSlot);
            }
            case 5 -> {
                countFault("one-way cut");
                blockOneWay(targetSlot);
            }
            case 6 -> {
                countFault("coordinator killed");
                coordinator.kill();
            }
            case 7 -> {
                countFault("coordinator held up");
                coordinator.pause(random.nextInt(4000) * MS);
            }
            case 8, 9 -> {
                // A wrong gradient would go unnoticed in a step that is skipped anyway.
                if (nonFiniteInjections < 2 && !corrupted && nanSlot < 0 && reference.nonFiniteStep == 0) {
                    countFault("not finite once");
                    nonFiniteInjections++;
                    workers.get(targetSlot).injectNanLoss();
                }
            }
            case 10 -> {
                countFault("all killed");
                workers.forEach(SimWorker::kill);
            }
            case 11 -> {
                countFault("host killed");
                workersOnSameHost(targetSlot).forEach(SimWorker::kill);
            }
            case 12 -> {
                countFault("host cut off");
                isolateHost(workersOnSameHost(targetSlot), true);
            }
            case 13 -> {
                countFault("host cut off one way");
                isolateHost(workersOnSameHost(targetSlot), false);
            }
            case 14 -> {
                countFault("coordinator lost with its disk");
                coordinator.killAndLoseDisk();
            }
            case 15 -> {
                countFault("every host alone");
                isolateAllHosts();
            }
            case 16 -> {
                countFault("link on and off");
                List<Link> links = linksOf(targetSlot);
                blockLinks(links, FLAP_MS * MS);
                schedule(2 * FLAP_MS * MS, () -> blockLinks(links, FLAP_MS * MS));
            }
            case 17 -> {
                // Inject at most one: detection can take minutes of virtual time, and the timeout doubles after each.
                if (!faultCounts.containsKey("device hangs") && random.nextInt(3) == 0) {
                    countFault("device hangs");
                    workers.get(targetSlot).hangDevice(random.nextInt(10) == 0);
                }
            }
            default -> {
                countFault("two killed");
                workers.get(targetSlot).kill();
                workers.get(random.nextInt(slots)).kill();
            }
        }
    }

    /** Returns all workers on the same host as this slot. */
    private List<SimWorker> workersOnSameHost(int slot) {
        return workers.stream()
                .filter(worker -> worker.host().equals(workers.get(slot).host()))
                .toList();
    }

    /** Cuts the links in both directions between two groups of slots. The coordinator is slot -1. */
    void separate(List<Integer> some, List<Integer> others, long durationNs) {
        List<Link> links = new ArrayList<>();
        for (int one : some) {
            for (int other : others) {
                links.add(new Link(one, other));
                links.add(new Link(other, one));
            }
        }
        blockLinks(links, durationNs);
    }

    /** Isolates a host in both directions, or drops only its outgoing traffic. */
    private void isolateHost(List<SimWorker> host, boolean bothWays) {
        List<Link> links = new ArrayList<>();
        for (int slot = 0; slot < slots; slot++) {
            if (host.contains(workers.get(slot))) {
                for (int other = -1; other < slots; other++) {
                    if (other < 0 || !host.contains(workers.get(other))) {
                        links.add(new Link(slot, other));
                        if (bothWays) {
                            links.add(new Link(other, slot));
                        }
                    }
                }
            }
        }
        blockLinks(links);
    }

    /** Isolates every host from the other hosts and from the coordinator. */
    private void isolateAllHosts() {
        List<Link> links = new ArrayList<>();
        for (int from = -1; from < slots; from++) {
            for (int to = -1; to < slots; to++) {
                boolean sameHost = from >= 0
                        && to >= 0
                        && workers.get(from).host().equals(workers.get(to).host());
                if (from != to && !sameHost) {
                    links.add(new Link(from, to));
                }
            }
        }
        blockLinks(links);
    }

    private void partition(int slot) {
        blockLinks(linksOf(slot));
    }

    private List<Link> linksOf(int slot) {
        List<Link> links = new ArrayList<>();
        for (int other = -1; other < slots; other++) {
            links.add(new Link(slot, other));
            links.add(new Link(other, slot));
        }
        return links;
    }

    private void blockOneWay(int slot) {
        blockLinks(List.of(new Link(slot, random.nextInt(slots))));
    }

    private void blockLinks(List<Link> links) {
        blockLinks(links, random.nextInt(8000) * MS);
    }

    private void blockLinks(List<Link> links, long durationNs) {
        blockedLinks.addAll(links);
        for (Link link : links) {
            blockedUntilNs.merge(link.from, nowNs + durationNs, Math::max);
            blockedUntilNs.merge(link.to, nowNs + durationNs, Math::max);
        }
        schedule(durationNs, () -> links.forEach(blockedLinks::remove));
    }

    /** Returns whether none of the worker's links was cut in the last {@code ns} nanoseconds. */
    boolean reachableFor(SimWorker worker, long ns) {
        return nowNs - blockedUntilNs.getOrDefault(worker.member().worker().slot(), Long.MIN_VALUE / 2) > ns;
    }
}
