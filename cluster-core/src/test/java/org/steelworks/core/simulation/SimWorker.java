package org.steelworks.core.simulation;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditDigests;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.simulation.SimDurations.Operation;
import org.steelworks.core.step.AuditTask;
import org.steelworks.core.step.Item;
import org.steelworks.core.step.ItemKind;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.step.Prepared;
import org.steelworks.core.step.StepMachine;
import org.steelworks.core.step.StepPort;

/**
 * A simulated worker slot, with a new {@link StepMachine} for each incarnation. Its memory is overwritten in place as
 * in a real worker, so reusing a buffer too early produces a wrong value.
 */
final class SimWorker implements StepPort {
    private static final long MS = 1_000_000L;

    /** A node of one bucket's gradient reduction tree. */
    private record BucketNode(int bucket, LeafTree.Node node) {}

    /**
     * A reference to a partial gradient sum (a subtree root) in another process's shared memory. The memory outlives
     * that process.
     */
    private record RemotePartialSum(Map<BucketNode, Long> memory, long[] version, long sentVersion) {}

    /** A reference to a reduced bucket in another process's shared memory, which outlives that process. */
    private record RemoteBucket(long[] memory, long[] versions, long sentVersion) {
        boolean intact(int bucket) {
            return versions[bucket] == sentVersion;
        }
    }

    /** An item of which only some parts have arrived. */
    private record PartialTransfer(long generation, Item item) {}

    private final Map<Object, PartialTransfer> partialTransfers = new HashMap<>();
    /** Sums that overlap with the backward pass. */
    private final Deque<Runnable> overlappedSums = new ArrayDeque<>();

    private boolean inBackwardPass;
    /** The weights of each bucket that are shared with workers on the same machine. */
    private long[] sharedWeights;

    private long[] weightVersions;
    /** The host's copy of the weights in this generation, or null if this worker has not mapped it. */
    private SimMachineWeights machineWeights;

    private final SimWorld world;
    final WorkerId id;
    private final int slot;
    private final Deque<Runnable> queuedInputs = new ArrayDeque<>();
    private long incarnation;
    /** The hardware version that this incarnation runs on. It changes when all machines are replaced. */
    private int hardwareVersion;

    private Member member;
    private StepMachine machine;
    private boolean alive;
    private long pausedUntilNs;
    private long responsiveSinceNs;
    private boolean injectNan;

    private SimState state;
    /** The buckets held when the generation began. Empty unless the generation resumes from in-memory state. */
    private BitSet heldAtBase;

    private Map<BucketNode, Long> localPartialSums;
    /** The sums that this worker computed as its machine's relay. */
    private Map<BucketNode, Long> relaySums;

    private Map<BucketNode, Long> receivedPartialSums;
    /** Partial gradient sums that are read from another worker's memory at summation time. */
    private Map<BucketNode, RemotePartialSum> remote;

    private long[] reduced;
    /** The version of the gradient memory. Incrementing it invalidates references sent earlier. */
    private long[] version;
    /** Reduced buckets in shared memory, which other workers read during their update. */
    private long[] shared;
    /** The version of each shared reduced bucket. */
    private long[] sharedVersions;
    /** The buckets whose reduced gradient is in shared memory. */
    private BitSet bucketsInSharedMemory;
    /** Reduced buckets that are read from another worker's memory. */
    private Map<Integer, RemoteBucket> remoteReduced;

    private SimDevice device;
    /** The end time of the incoming state transfers. */
    private long receivingUntilNs;

    private long received;
    private Runnable snapshotCanceller;
    private final Set<String> workDone = new HashSet<>();
    private final Set<String> activeStateTransfers = new HashSet<>();
    private long currentComputeId;
    /** A computation that is blocked until the awaited weights arrive. */
    private Runnable blockedCompute;

    private BitSet awaitedBuckets = new BitSet();

    SimWorker(SimWorld world, WorkerId id, int slot) {
        this.world = world;
        this.id = id;
        this.slot = slot;
    }

    Member member() {
        return member;
    }

    /** Returns the host name. Workers on one host can share memory. */
    String host() {
        return id.node();
    }

    boolean alive() {
        return alive;
    }

    boolean isPaused() {
        return world.now() < pausedUntilNs;
    }

    /** Returns the time since which the process has been neither dead nor paused. */
    long responsiveSinceNs() {
        return responsiveSinceNs;
    }

    StepMachine machine() {
        return machine;
    }

    void start() {
        if (alive || world.ended) {
            return;
        }
        alive = true;
        injectNan = false;
        pausedUntilNs = 0;
        responsiveSinceNs = world.now();
        queuedInputs.clear();
        member = new Member(id, ++incarnation);
        hardwareVersion = world.hardwareVersion;
        state = new SimState(world.reference.buckets);
        reduced = new long[world.reference.buckets];
        localPartialSums = new HashMap<>();
        relaySums = new HashMap<>();
        receivedPartialSums = new HashMap<>();
        remote = new HashMap<>();
        version = new long[1];
        shared = new long[world.reference.buckets];
        sharedVersions = new long[world.reference.buckets];
        bucketsInSharedMemory = new BitSet();
        remoteReduced = new HashMap<>();
        device = new SimDevice(world);
        snapshotCanceller = null;
        workDone.clear();
        activeStateTransfers.clear();
        partialTransfers.clear();
        overlappedSums.clear();
        inBackwardPass = false;
        sharedWeights = new long[world.reference.buckets];
        weightVersions = new long[world.reference.buckets];
        blockedCompute = null;
        machineWeights = null;
        machine = new StepMachine(member, world.reference.spec, this);
        tick(member);
        register(member);
    }

    private void tick(Member expectedMember) {
        world.schedule(world.tickNs(5 * MS), () -> {
            if (alive && expectedMember.equals(member)) {
                if (!isPaused()) {
                    machine.onTick(world.now());
                }
                tick(expectedMember);
            }
        });
    }

    private void register(Member expectedMember) {
        world.schedule(20 * MS + world.random.nextInt(500) * MS, () -> {
            if (alive && expectedMember.equals(member)) {
                runWhenUnpaused(() -> {
                    long inGeneration = machine.phase() == StepMachine.Phase.IDLE ? 0 : machine.generation();
                    world.message(
                            slot,
                            -1,
                            () -> world.coordinator.onRegistered(expectedMember, inGeneration, hardwareVersion));
                });
                register(expectedMember);
            }
        });
    }

    /** Runs the action now, or when the paused process resumes. A restart drops it. */
    void runWhenUnpaused(Runnable action) {
        if (!alive) {
            return;
        }
        if (world.now() < pausedUntilNs) {
            queuedInputs.add(action);
        } else {
            action.run();
        }
    }

    void kill() {
        if (!alive) {
            return;
        }
        alive = false;
        Member dead = member;
        machine = null;
        queuedInputs.clear();
        world.schedule(5 * MS + world.random.nextInt(50) * MS, () -> world.coordinator.onExited(dead));
        world.schedule(300 * MS + world.random.nextInt(3000) * MS, this::start);
    }

    void pause(long durationNs) {
        if (!alive) {
            return;
        }
        pausedUntilNs = world.now() + durationNs;
        responsiveSinceNs = pausedUntilNs;
        Member expectedMember = member;
        world.schedule(durationNs + 1, () -> {
            if (alive && expectedMember.equals(member) && world.now() >= pausedUntilNs) {
                while (!queuedInputs.isEmpty() && alive && expectedMember.equals(member)) {
                    queuedInputs.poll().run();
                }
            }
        });
    }

    /**
     * Makes the current or next device operation hang forever, while the process stays alive.
     *
     * @param spins whether the device thread keeps using the CPU
     */
    void hangDevice(boolean spins) {
        if (alive) {
            device.hang(spins);
        }
    }

    /**
     * Flips a bit in a replicated bucket to simulate silent corruption.
     *
     * @return false if nothing was flipped because it would be undetectable: no other worker has a replica of the same
     *     step, or the run is about to end
     */
    boolean flipWeightBit() {
        if (!alive || machine.phase() != StepMachine.Phase.STEPPING) {
            return false;
        }
        int[] replicatedBuckets = comparableBuckets().stream()
                .filter(b -> world.workers.stream()
                        .anyMatch(other -> other != this
                                && other.alive
                                && other.machine.decided() == machine.decided()
                                && other.comparableBuckets().get(b)))
                .toArray();
        int detectionSteps = 2 * world.reference.spec.weightsDigestEvery() + 2;
        if (replicatedBuckets.length == 0 || machine.decided() + detectionSteps > world.reference.steps) {
            return false;
        }
        int bucket = replicatedBuckets[world.random.nextInt(replicatedBuckets.length)];
        world.trace(() -> "a bit of bucket " + bucket + " changes at " + id + ", decided " + machine.decided());
        state.set(bucket, state.weight(bucket) ^ 1L << world.random.nextInt(64), state.moment(bucket));
        return true;
    }

    /**
     * Returns the held buckets that will take part in a replica comparison. Excludes buckets that are moving away,
     * because only their compute weights will remain.
     */
    private BitSet comparableBuckets() {
        BitSet copies = machine.heldBuckets();
        copies.and(machine.plan().generation().heldBy(machine.index()));
        return copies;
    }

    /** Makes the next computation non-finite, as on a faulty device. */
    void injectNanLoss() {
        injectNan = true;
    }

    String describe() {
        return id
                + (alive
                        ? " alive " + machine.phase() + " gen " + machine.generation() + " decided " + machine.decided()
                        : " dead")
                + (world.now() < pausedUntilNs ? " hanging" : "");
    }

    // ---- from the coordinator

    void stop(Member to, long number) {
        if (to.equals(member)) {
            StopReport report = machine.onStop(number);
            if (report.prepared() > report.decided()) {
                // A prepared member has the reduced gradients and needs only the decision, so its copies count.
                report.held().stream().forEach(b -> world.copies.recordWrite(member, b, report.prepared()));
            }
            Member expectedMember = member;
            world.message(slot, -1, () -> world.coordinator.onStopReport(expectedMember, number, report));
        }
    }

    void plan(Member to, GenerationPlan plan) {
        if (to.equals(member)) {
            boolean newer = machine.wouldEnter(plan.generation().number());
            if (newer) {
                version[0]++;
                joinMachineWeights(plan.generation());
            }
            machine.onPlan(plan, world.now());
            if (newer) {
                heldAtBase = plan.base().source() == Base.Source.MEMBERS ? machine.heldBuckets() : new BitSet();
            }
        }
    }

    private void joinMachineWeights(Generation generation) {
        machineWeights = null;
        long localMembers = generation.members().stream()
                .filter(other -> other.worker().node().equals(host()))
                .count();
        // Now and then, shared memory is full.
        if (world.sharesWeights() && localMembers > 1 && generation.indexOf(member) >= 0 && !world.chance(0.1)) {
            submitToDevice(Activity.LOADING, MS, () -> {
                SimMachineWeights joined = world.machineWeights.computeIfAbsent(
                        host() + " " + generation.number(),
                        name -> new SimMachineWeights(new long[world.reference.buckets], new HashSet<>()));
                joined.members().add(member);
                machineWeights = generation.number() == machine.generation() ? joined : null;
            });
        }
    }

    @Override
    public boolean agreeOnSharing() {
        boolean agreed = machineWeights != null
                && machine.plan().generation().members().stream()
                        .filter(other -> other.worker().node().equals(host()))
                        .allMatch(machineWeights.members()::contains);
        world.sharingRefusals += machineWeights != null && !agreed ? 1 : 0;
        return agreed;
    }

    @Override
    public void shareWeights(int bucket) {
        machineWeights.weights()[bucket] = state.weight(bucket);
    }

    /** Returns the memory from which a computation that is requested now reads its weights. */
    private long[] weightsInUse() {
        world.sharedWeightReads += machine.usesSharedWeights() ? 1 : 0;
        return machine.usesSharedWeights() ? machineWeights.weights() : state.weights();
    }

    void onRecorded(Member to, long step) {
        if (to.equals(member)) {
            machine.onRecorded(step);
        }
    }

    void save(Member to, long generation, long step) {
        if (to.equals(member)) {
            machine.onSave(generation, step);
        }
    }

    // ---- device

    @Override
    public Progress progress() {
        received += world.now() < receivingUntilNs ? 1 : 0;
        return device.progress(received);
    }

    private void checkNotRepeated(String work) {
        if (world.failOnRepeatedWork && !workDone.add(work)) {
            world.check(false, id + " does this again: " + work);
        }
    }

    private void submitToDevice(Activity activity, long durationNs, Runnable work) {
        Member expectedMember = member;
        // Occasionally an operation is so slow that it outlives its generation.
        long extraDelayNs = world.chance(0.03) ? world.random.nextInt(1500) * MS : 0;

        device.submit(activity, durationNs + extraDelayNs, () -> {
            if (alive && expectedMember.equals(member)) {
                runWhenUnpaused(work);
            }
        });
    }

    @Override
    public void compute(long generation, long step, LeafRange leaves, BitSet awaiting, AuditTask audit) {
        long computeId = ++currentComputeId;
        awaitedBuckets = (BitSet) awaiting.clone();
        world.overlappedUpdates += awaiting.intersects(machine.heldBuckets()) ? 1 : 0;
        long[] weights = weightsInUse();
        blockedCompute = () -> computeNow(generation, step, leaves, audit, computeId, weights);
        startComputeIfReady();
    }

    /**
     * Starts the blocked computation once all awaited weights have arrived. Nothing queued after it could have run
     * earlier.
     */
    private void startComputeIfReady() {
        if (blockedCompute != null && awaitedBuckets.isEmpty()) {
            Runnable task = blockedCompute;
            blockedCompute = null;
            task.run();
        }
    }

    @Override
    public void weightsArrived(int bucket) {
        awaitedBuckets.clear(bucket);
        startComputeIfReady();
    }

    private void computeNow(
            long generation, long step, LeafRange leaves, AuditTask audit, long computeId, long[] weights) {
        SimValues values = world.referenceFor(generation);
        checkWeights(values, step - 1, weights);
        BitSet held = machine.heldBuckets();
        world.deferredReplicaUpdates += held.stream().anyMatch(b -> state.weight(b) != weights[b]) ? 1 : 0;
        long[] initialWeights = weights.clone();
        double[] losses = new double[leaves.size()];
        long[] corruptionMask = {world.devices.error(SimDeviceFaults.Fault.GRADIENTS, slot, step)};
        if (world.containsLongLeaf(step, leaves)) {
            submitCancellable(Activity.COMPUTING, computeId, SimWorld.LONG_LEAF_FACTOR * 110 * MS, () -> {});
        }
        long startNs = world.now();
        int timedLeaves = leaves.size()
                + (audit.step() == step
                        ? audit.ranges().stream().mapToInt(LeafRange::size).sum()
                        : 0);
        long leavesNs = world.durations.of(Operation.COMPUTE)
                + world.random.nextInt(50) * MS
                + Math.round(timedLeaves * world.leafNs * (slot == 0 ? world.slowdown : 1));
        submitCancellable(Activity.COMPUTING, computeId, leavesNs, () -> {
            // This step's gradients overwrite those of the previous step.
            version[0]++;
            remoteReduced.clear();
            bucketsInSharedMemory.clear();
            localPartialSums.replaceAll((key, value) -> SimValues.mix(value + 1));
            java.util.Arrays.setAll(reduced, b -> SimValues.mix(reduced[b] + 1));
            for (int leaf = leaves.from(); leaf < leaves.to(); leaf++) {
                losses[leaf - leaves.from()] = values.loss(step, leaf, weights);
            }
            if (slot == world.nanSlot && step > 1 && leaves.size() < values.leaves) {
                losses[0] = Double.NaN;
                // Real NaN fills the whole sum, so that all attempts may have the same digest.
                corruptionMask[0] = world.sharedMemory ? 0 : world.random.nextLong();
            }
            if (injectNan) {
                injectNan = false;
                corruptionMask[0] = world.random.nextLong();
                losses[0] = Double.NaN;
            }
        });
        // Partial gradient sums become ready and are sent bucket by bucket, before the backward pass ends.
        for (int b = world.reference.buckets - 1; b >= 0; b--) {
            int bucket = b;
            submitCancellable(Activity.COMPUTING, computeId, 50 * MS / world.reference.buckets, () -> {
                world.checkUnlessCorrupted(
                        Arrays.equals(initialWeights, weights), "weights changed under a computation of " + id);
                inBackwardPass = true;
                Map<LeafTree.Node, Long> leafValues = new HashMap<>();
                for (int leaf = leaves.from(); leaf < leaves.to(); leaf++) {
                    long value = values.gradient(step, bucket, leaf, weights) ^ corruptionMask[0];
                    leafValues.put(new LeafTree.Node(0, leaf), value);
                }
                for (LeafTree.Node root : world.reference.tree.roots(leaves)) {
                    localPartialSums.put(new BucketNode(bucket, root), sumSubtree(root, leafValues));
                    relaySums.remove(new BucketNode(bucket, root));
                    machine.onRootReady(generation, step, bucket, root);
                }
            });
        }
        submitCancellable(Activity.COMPUTING, computeId, 0, () -> {
            inBackwardPass = false;
            if (audit.step() == step) {
                machine.onAuditComputed(generation, step, audited(values, audit, leaves, weights, held));
            }
            machine.onLeavesDone(
                    generation,
                    step,
                    new LeafSums(losses, new long[losses.length]),
                    effort(world.now() - startNs, timedLeaves),
                    0,
                    world.now());
            finishOverlappedSums();
        });
    }

    /** A holder whose own weights differ from those that it used gives a digest that no other member has. */
    private AuditDigests audited(SimValues values, AuditTask audit, LeafRange leaves, long[] weights, BitSet held) {
        AuditDigests digests = world.devices.audit(values, slot, audit, leaves, weights);
        return held.stream().allMatch(b -> state.weight(b) == weights[b])
                ? digests
                : new AuditDigests(SimValues.digest(leaves.from()), digests.ranges(), digests.probes());
    }

    /** Unless leaves are timed, their duration varies because their completions do, which the decoding steps show. */
    private LeafEffort effort(long busyNs, int leaves) {
        return new LeafEffort(busyNs, leaves, 0, 0, 0, world.leafNs == 0 ? busyNs / MS : 0);
    }

    private void scheduleSum(Runnable sum) {
        long durationNs = world.durations.of(Operation.REDUCE);
        if (!inBackwardPass) {
            submitToDevice(Activity.UPDATING, durationNs, sum);
            return;
        }
        overlappedSums.add(sum);
        world.schedule(
                durationNs,
                () -> runWhenUnpaused(() -> {
                    if (overlappedSums.remove(sum)) {
                        world.overlappedReductions++;
                        sum.run();
                    }
                }));
    }

    private void finishOverlappedSums() {
        while (!overlappedSums.isEmpty()) {
            overlappedSums.poll().run();
        }
    }

    private void submitCancellable(Activity activity, long computeId, long durationNs, Runnable work) {
        submitToDevice(activity, durationNs, () -> {
            if (computeId == currentComputeId) {
                work.run();
            }
        });
    }

    private long sumSubtree(LeafTree.Node node, Map<LeafTree.Node, Long> leafValues) {
        if (node.level() == 0) {
            return leafValues.get(node);
        }
        LeafTree.Node left = new LeafTree.Node(node.level() - 1, node.index() * 2);
        LeafTree.Node right = new LeafTree.Node(node.level() - 1, node.index() * 2 + 1);
        long leftValue = sumSubtree(left, leafValues);
        return right.first() >= world.reference.leaves
                ? leftValue
                : world.reference.add(leftValue, sumSubtree(right, leafValues));
    }

    private void checkWeights(SimValues values, long version, long[] weights) {
        for (int b = 0; b < world.reference.buckets; b++) {
            world.checkUnlessCorrupted(
                    weights[b] == values.weight(version, b),
                    id + " starts step " + (version + 1) + " with other weights than those of step " + version);
        }
    }

    @Override
    public void cancelCompute() {
        currentComputeId++;
        device.cancel();
        inBackwardPass = false;
        if (!overlappedSums.isEmpty()) {
            submitToDevice(Activity.UPDATING, 0, this::finishOverlappedSums);
        }
        blockedCompute = null;
    }

    @Override
    public void reduce(long generation, long step, int bucket, List<ExchangePlan.Root> gathered) {
        int selfIndex = machine.index();
        scheduleSum(() -> {
            Map<LeafTree.Node, Long> roots = readPartialSums(bucket, gathered, selfIndex);
            if (roots == null) {
                localPartialSums.replaceAll((key, value) -> key.bucket == bucket ? SimValues.mix(value + 1) : value);
                machine.onReductionLost();
                return;
            }
            long result = world.reference.reduceMean(roots);
            storeReduced(bucket, result);
            // Summing in place overwrites the roots.
            for (ExchangePlan.Root root : gathered) {
                Map<BucketNode, Long> memory = root.from() == selfIndex ? localPartialSums : receivedPartialSums;
                memory.computeIfPresent(new BucketNode(bucket, root.node()), (key, value) -> SimValues.mix(value + 1));
            }
            machine.onReduced(
                    generation, step, bucket, SimValues.squaredNorm(result), SimValues.digest(result), world.now());
        });
    }

    @Override
    public void sum(long generation, long step, int bucket, ExchangePlan.Sum sum) {
        int selfIndex = machine.index();
        world.intraMachineReductions++;
        scheduleSum(() -> {
            Map<LeafTree.Node, Long> roots = readPartialSums(bucket, sum.parts(), selfIndex);
            if (roots == null) {
                machine.onReductionLost();
                return;
            }
            relaySums.put(
                    new BucketNode(bucket, sum.node()),
                    world.reference.tree.sum(sum.node(), roots, world.reference::add));
            machine.onSummed(generation, step, bucket, sum.node());
        });
    }

    /** Returns the roots' values, or null if one has been overwritten. */
    private Map<LeafTree.Node, Long> readPartialSums(int bucket, List<ExchangePlan.Root> gathered, int selfIndex) {
        Map<LeafTree.Node, Long> roots = new HashMap<>();
        boolean lost = false;
        for (ExchangePlan.Root root : gathered) {
            BucketNode key = new BucketNode(bucket, root.node());
            RemotePartialSum remoteRoot = root.from() == selfIndex ? null : remote.get(key);
            if (remoteRoot == null) {
                roots.put(
                        root.node(),
                        (root.from() == selfIndex ? localPartialSums : receivedPartialSums).getOrDefault(key, 0L));
            } else if (remoteRoot.version[0] == remoteRoot.sentVersion) {
                roots.put(root.node(), remoteRoot.memory.get(key));
            } else {
                world.staleReads++;
                lost = true;
            }
        }
        return lost ? null : roots;
    }

    /**
     * Stores a reduced gradient in shared memory if local peers read it. Otherwise it overwrites one of this worker's
     * partial sums.
     */
    private void storeReduced(int bucket, long result) {
        boolean isShared = world.sharedMemory && isReadByLocalPeers(bucket);
        bucketsInSharedMemory.set(bucket, isShared);
        if (isShared) {
            sharedVersions[bucket]++;
            shared[bucket] = result;
        } else {
            localPartialSums.replaceAll((key, value) -> key.bucket == bucket ? SimValues.mix(value + 1) : value);
            reduced[bucket] = result;
        }
    }

    /**
     * Returns whether workers on this machine get the reduced bucket from this member under the current plan, which may
     * have changed since the reduction began.
     */
    private boolean isReadByLocalPeers(int bucket) {
        Generation generation = machine.plan().generation();
        int selfIndex = machine.index();
        return selfIndex >= 0
                && new ExchangePlan(generation, world.reference.tree)
                        .reducedGradientReceivers(selfIndex, bucket).stream().anyMatch(other -> generation
                                .members()
                                .get(other)
                                .worker()
                                .node()
                                .equals(id.node()));
    }

    @Override
    public boolean overlapsUpdates() {
        return world.overlapsUpdates();
    }

    @Override
    public void apply(Decision decision, int[] buckets) {
        world.trace(() -> member + " gen " + machine.generation() + " apply " + decision.step() + " to "
                + java.util.Arrays.toString(buckets));
        SimValues values = world.referenceFor(machine.generation());
        long perBucketNs = (world.durations.of(Operation.APPLY) + world.random.nextInt(20) * MS) / (buckets.length + 1);
        BitSet lost = new BitSet();
        int[] awaitedFirst = IntStream.concat(
                        IntStream.of(buckets).filter(machine::isUpdateAwaited),
                        IntStream.of(buckets).filter(b -> !machine.isUpdateAwaited(b)))
                .toArray();
        for (int[] unit : values.spec.units().split(awaitedFirst)) {
            IntStream.of(unit).forEach(b -> world.copies.recordWrite(member, b, decision.step()));
            submitToDevice(Activity.UPDATING, perBucketNs * unit.length, () -> {
                boolean intact = true;
                for (int b : unit) {
                    RemoteBucket remote = remoteReduced.get(b);
                    state.update(b, remote == null ? localReducedGradient(b) : remote.memory[b], decision);
                    state.setWeight(
                            b,
                            state.weight(b)
                                    ^ world.devices.error(SimDeviceFaults.Fault.UPDATES, slot, decision.step()));
                    intact &= remote == null || remote.intact(b);
                }
                if (intact) {
                    IntStream.of(unit).forEach(b -> machine.onUpdated(decision.step(), b));
                } else {
                    world.staleReads++;
                    IntStream.of(unit).forEach(lost::set);
                }
            });
        }
        submitToDevice(Activity.UPDATING, perBucketNs, () -> {
            machine.onApplied(decision.step(), buckets, lost, world.now());
            for (int b : buckets) {
                world.checkUnlessCorrupted(
                        machine.weightVersion(b) != decision.step() || state.equals(values.state(decision.step()), b),
                        id + " applied step " + decision.step() + " to bucket " + b + " with another result");
            }
        });
    }

    private long localReducedGradient(int bucket) {
        return bucketsInSharedMemory.get(bucket) ? shared[bucket] : reduced[bucket];
    }

    @Override
    public void digestWeights(long generation, long step, int[] buckets) {
        Digest128[] digests = new Digest128[buckets.length];
        for (int i = 0; i < buckets.length; i++) {
            digests[i] = SimValues.digest(state.weight(buckets[i]));
        }
        submitToDevice(
                Activity.UPDATING,
                world.durations.of(Operation.DIGEST),
                () -> machine.onDigested(generation, step, digests, world.now()));
    }

    @Override
    public void validate(long generation, long step, LeafRange batches) {
        long computeId = ++currentComputeId;
        long[] weights = weightsInUse();
        for (int batch = batches.from(); batch < batches.to(); batch++) {
            int number = batch;
            submitCancellable(Activity.VALIDATING, computeId, world.durations.of(Operation.VALIDATE), () -> {
                checkWeights(world.referenceFor(generation), step, weights);
                checkNotRepeated("validation batch " + number + " after step " + step);
                machine.onValidated(generation, step, number, SimValues.validationLoss(number, weights), world.now());
            });
        }
    }

    @Override
    public void load(long generation, Base base, List<Integer> fullStateBuckets, List<Integer> weightOnlyBuckets) {
        SimState source = base.source() == Base.Source.CHECKPOINT
                ? world.checkpoints.get(Long.parseLong(base.checkpoint()))
                : world.reference.state(0);
        world.trace(() ->
                member + " gen " + generation + " load " + base + " " + fullStateBuckets + " " + weightOnlyBuckets);
        fullStateBuckets.forEach(b -> world.copies.recordWrite(member, b, base.step()));
        if (source == null) {
            // The checkpoint was lost with the coordinator's disk before the plan arrived.
            Member expectedMember = member;
            world.schedule(world.random.nextInt(5) * MS, () -> {
                if (alive && expectedMember.equals(member)) {
                    kill();
                }
            });
            return;
        }
        List<Integer> all = new ArrayList<>(fullStateBuckets);
        all.addAll(weightOnlyBuckets);
        if (base.source() == Base.Source.CHECKPOINT) {
            BitSet fetched = machine.plan().generation().heldOn(host());
            world.check(all.stream().allMatch(fetched::get), id + " loads a bucket that its machine did not fetch");
            world.partialLoads += fetched.cardinality() < world.reference.buckets ? 1 : 0;
        }
        for (int b : all) {
            checkNotRepeated(
                    "load of bucket " + b + " from " + base + (fullStateBuckets.contains(b) ? "" : ", weights alone"));
            submitToDevice(Activity.LOADING, world.durations.of(Operation.LOAD), () -> {
                if (fullStateBuckets.contains(b)) {
                    state.set(b, source.weight(b), source.moment(b));
                } else {
                    state.setWeight(b, source.weight(b));
                }
                machine.onLoaded(b, fullStateBuckets.contains(b), world.now());
            });
        }
    }

    @Override
    public void retainState(BitSet kept) {
        world.copies.recordRetained(member, machine.plan().generation(), machine.decided(), heldAtBase, kept);
        for (int b = kept.nextClearBit(0); b < world.reference.buckets; b = kept.nextClearBit(b + 1)) {
            state.set(b, state.weight(b), SimValues.mix(state.moment(b) + 1));
        }
    }

    // ---- data plane

    /** Reads the payload at transmission time, which is later than this call. */
    @Override
    public void send(int peer, Item item) {
        long generation = machine.generation();
        int from = machine.index();
        SimWorker to = peerOf(peer);
        if (world.sharedMemory
                && id.node().equals(to.id.node())
                && (item.kind() == ItemKind.GRADIENT || item.kind() == ItemKind.REDUCED)) {
            sendReference(to, generation, from, item);
            return;
        }
        if (world.sharedMemory && id.node().equals(to.id.node()) && item.kind() == ItemKind.WEIGHTS) {
            sendSharedWeights(to, generation, from, item);
            return;
        }
        if (item.kind() == ItemKind.WEIGHTS
                && !host().equals(to.host())
                && item.step() == machine.plan().base().step()) {
            world.catchUpWeightsByHost.merge(to.host(), 1, Integer::sum);
        }
        Member expectedMember = member;
        // State is copied immediately, because training does not wait for its receiver.
        long[] copy = item.kind() == ItemKind.STATE ? payload(item) : null;
        world.schedule(world.random.nextInt(2_000_000), () -> {
            if (alive && expectedMember.equals(member) && machine.generation() == generation) {
                long[] payload = copy == null ? payload(item) : copy;
                // In some schedules a state transfer takes longer than a step.
                long extraDelayNs = copy != null && world.slowCopies ? world.random.nextInt(300) * MS : 0;
                Runnable arrive =
                        () -> world.sendFrame(slot, to.slot, () -> to.arrive(generation, from, item, payload));
                if (copy != null && to.alive && to.machine.phase() == StepMachine.Phase.CATCHING_UP) {
                    copy(to, generation + " " + peer + " " + item, extraDelayNs, arrive);
                } else {
                    world.schedule(extraDelayNs, arrive);
                }
            }
        });
    }

    /**
     * Transfers state to a member that is catching up. The receiver sees continuous progress, and repeated requests
     * during the transfer are ignored.
     */
    private void copy(SimWorker to, String transferKey, long extraDelayNs, Runnable arrive) {
        long durationNs = world.durations.of(Operation.COPY) + extraDelayNs;
        if (activeStateTransfers.add(transferKey)) {
            to.receivingUntilNs = Math.max(to.receivingUntilNs, world.now() + durationNs);
            world.schedule(durationNs, () -> {
                activeStateTransfers.remove(transferKey);
                arrive.run();
            });
        }
    }

    /**
     * Sends a shared-memory reference. The receiver reads a reduced bucket during its update, and a root during its
     * sum.
     */
    private void sendReference(SimWorker to, long generation, int from, Item item) {
        if (item.kind() == ItemKind.GRADIENT) {
            RemotePartialSum root = new RemotePartialSum(localPartialSums, version, version[0]);
            world.sendFrame(slot, to.slot, () -> to.arriveRemote(generation, from, item, root));
        } else {
            RemoteBucket bucket = new RemoteBucket(shared, sharedVersions, sharedVersions[item.bucket()]);
            world.sendFrame(slot, to.slot, () -> to.arriveRemote(generation, from, item, bucket));
        }
    }

    /**
     * Sends a reference to shared weights. The receiver copies them on arrival, when they may already have been
     * replaced.
     */
    private void sendSharedWeights(SimWorker to, long generation, int from, Item item) {
        int b = item.bucket();
        if (sharedWeights[b] != state.weight(b)) {
            weightVersions[b]++;
            sharedWeights[b] = state.weight(b);
        }
        RemoteBucket reference = new RemoteBucket(sharedWeights, weightVersions, weightVersions[b]);
        world.sendFrame(slot, to.slot, () -> {
            if (reference.intact(b)) {
                to.arrive(generation, from, item, new long[] {reference.memory[b]});
            } else if (to.machine.generation() == generation && to.machine.claim(from, item)) {
                world.staleReads++;
                to.state.setWeight(b, reference.memory[b]);
            }
        });
    }

    private long[] payload(Item item) {
        int b = item.bucket();
        return switch (item.kind()) {
            case GRADIENT -> {
                BucketNode key = new BucketNode(b, item.node());
                yield new long[] {relaySums.containsKey(key) ? relaySums.get(key) : localPartialSums.get(key)};
            }
            case REDUCED -> new long[] {localReducedGradient(b)};
            case WEIGHTS -> new long[] {state.weight(b)};
            case SHARED -> new long[0];
            case STATE -> new long[] {state.weight(b), state.moment(b)};
            case PREPARED -> throw new IllegalArgumentException("not an item with memory");
        };
    }

    private void arriveRemote(long generation, int from, Item item, RemotePartialSum root) {
        if (machine.generation() != generation) {
            world.staleFramesDropped++;
        } else if (machine.claim(from, item)) {
            remote.put(new BucketNode(item.bucket(), item.node()), root);
            machine.onItem(from, item, world.now());
        }
    }

    private void arriveRemote(long generation, int from, Item item, RemoteBucket bucket) {
        if (machine.generation() != generation) {
            world.staleFramesDropped++;
        } else if (machine.claim(from, item)) {
            if (!bucket.intact(item.bucket())) {
                world.staleReads++;
                return;
            }
            bucketsInSharedMemory.clear(item.bucket());
            remoteReduced.put(item.bucket(), bucket);
            machine.onItem(from, item, world.now());
        }
    }

    private void arrive(long generation, int from, Item item, long[] payload) {
        if (machine.generation() != generation) {
            world.staleFramesDropped++;
            return;
        }
        if (!machine.claim(from, item)) {
            return;
        }
        if (item.kind() == ItemKind.WEIGHTS && world.slowCopies && world.chance(0.3)) {
            arriveInParts(generation, from, item, payload);
        } else {
            store(generation, from, item, payload);
        }
    }

    /**
     * Simulates a slow transfer, which writes to memory from the claim until the last part. Completing an item cancels
     * its other transfers.
     */
    private void arriveInParts(long generation, int from, Item item, long[] payload) {
        Member expectedMember = member;
        Object transfer = new Object();
        partialTransfers.put(transfer, new PartialTransfer(generation, item));
        state.setWeight(item.bucket(), SimValues.mix(payload[0]));
        if (item.step() > machine.plan().base().step()) {
            // Deliver a duplicate from the previous step, as if a stalled connection had delayed it.
            long[] older = {world.referenceFor(generation).weight(item.step() - 1, item.bucket())};
            arrive(generation, from, Item.weights(item.step() - 1, item.bucket()), older);
        }
        world.schedule(
                world.random.nextInt(200) * MS,
                () -> runWhenUnpaused(() -> {
                    if (expectedMember.equals(member)
                            && partialTransfers.remove(transfer) != null
                            && machine.generation() == generation) {
                        store(generation, from, item, payload);
                    }
                }));
    }

    private void store(long generation, int from, Item item, long[] payload) {
        int b = item.bucket();
        if (item.kind() == ItemKind.WEIGHTS) {
            partialTransfers.values().removeIf(other -> other.generation != generation || other.item.equals(item));
            world.checkUnlessCorrupted(
                    partialTransfers.values().stream().noneMatch(other -> other.item.bucket() == b),
                    id + " receives weights of two steps into bucket " + b);
        }
        switch (item.kind()) {
            case GRADIENT -> {
                remote.remove(new BucketNode(b, item.node()));
                receivedPartialSums.put(new BucketNode(b, item.node()), payload[0]);
            }
            case REDUCED -> {
                remoteReduced.remove(b);
                storeReduced(b, payload[0]);
            }
            case WEIGHTS -> {
                state.setWeight(b, payload[0]);
                world.checkUnlessCorrupted(
                        payload[0] == world.referenceFor(generation).weight(item.step(), b),
                        id + " received other weights than those of step " + item.step());
            }
            case SHARED -> {}
            case STATE -> {
                world.backgroundCopies += machine.phase() == StepMachine.Phase.STEPPING ? 1 : 0;
                state.set(b, payload[0], payload[1]);
                world.copies.recordWrite(member, b, item.step());
                world.checkUnlessCorrupted(
                        state.equals(world.referenceFor(generation).state(item.step()), b),
                        id + " received other state than that of step " + item.step());
            }
            case PREPARED -> throw new IllegalArgumentException("not an item with memory");
        }
        machine.onItem(from, item, world.now());
    }

    @Override
    public void sendPrepared(List<Integer> peers, Prepared prepared) {
        long generation = machine.generation();
        int from = machine.index();
        world.sendRouted(this, peers.stream().map(this::peerOf).toList(), to -> {
            if (to.machine.generation() == generation) {
                to.machine.onPrepared(from, prepared, world.now());
            }
        });
    }

    @Override
    public void requestItems(List<Integer> peers, List<Item> missing) {
        long generation = machine.generation();
        int from = machine.index();
        world.sendRouted(this, peers.stream().map(this::peerOf).toList(), to -> {
            if (to.machine.generation() == generation) {
                to.machine.onResendRequest(from, missing);
            }
        });
    }

    private SimWorker peerOf(int peer) {
        return world.workers.get(
                machine.plan().generation().members().get(peer).worker().slot());
    }

    @Override
    public void requestBlocks(long generation, long first, long last, LeafRange leaves, AuditTask audit) {
        for (long step = first; step <= last; step++) {
            for (int leaf = 0; leaf < world.reference.leaves; leaf++) {
                if ((leaves.contains(leaf) || audit.needs(step, leaf)) && !world.chance(0.02)) {
                    long wantedStep = step;
                    int wantedLeaf = leaf;
                    Member expectedMember = member;
                    world.schedule(MS + world.random.nextInt(10) * MS, () -> {
                        if (alive && expectedMember.equals(member)) {
                            runWhenUnpaused(() -> {
                                if (machine.generation() == generation) {
                                    machine.onBlock(wantedStep, wantedLeaf, world.now());
                                }
                            });
                        }
                    });
                }
            }
        }
    }

    @Override
    public void snapshot(long generation, long step, long appliedSteps, int[] buckets) {
        Map<Integer, long[]> saved = new HashMap<>();
        for (int b : buckets) {
            world.checkUnlessCorrupted(
                    state.equals(world.referenceFor(generation).state(step), b),
                    id + " saves other state than that of " + step);
            saved.put(b, new long[] {state.weight(b), state.moment(b)});
        }
        world.check(snapshotCanceller == null, id + " starts a snapshot while it writes another");
        checkNotRepeated("snapshot of step " + step + ", buckets " + Arrays.toString(buckets));
        Member expectedMember = member;
        boolean[] ended = {false};
        Consumer<WorkerProtocol.PartReport> end = part -> {
            if (alive && expectedMember.equals(member) && !ended[0]) {
                ended[0] = true;
                runWhenUnpaused(() -> {
                    snapshotCanceller = null;
                    world.message(slot, -1, () -> world.coordinator.part(part, saved));
                    machine.onSnapshotEnded(world.now());
                });
            }
        };
        RunId run = new RunId("sim");
        snapshotCanceller =
                () -> end.accept(new WorkerProtocol.SaveFailed(run, expectedMember, generation, step, "cancelled"));
        world.schedule(
                world.durations.of(Operation.SNAPSHOT) + world.random.nextInt(200) * MS,
                () -> end.accept(new WorkerProtocol.Saved(
                        run, expectedMember, generation, step, appliedSteps, "", 0, List.of())));
    }

    @Override
    public void cancelSnapshot() {
        if (snapshotCanceller != null) {
            world.schedule(MS, snapshotCanceller);
        }
    }

    @Override
    public void report(StepNotice notice) {
        Member expectedMember = member;
        if (notice instanceof StepNotice.Computed || notice instanceof StepNotice.Waited) {
            // These notices are informational. They bypass the lossy link so that they consume no random numbers.
            world.schedule(MS, () -> world.coordinator.notice(expectedMember, notice));
            return;
        }
        world.message(slot, -1, () -> world.coordinator.notice(expectedMember, notice));
    }
}
