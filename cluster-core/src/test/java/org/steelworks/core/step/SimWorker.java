package org.steelworks.core.step;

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
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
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
import org.steelworks.core.step.SimDurations.Operation;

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
    private record Remote(Map<BucketNode, Long> memory, long[] version, long sentVersion) {}

    /** A reference to a reduced bucket in another process's shared memory, which outlives that process. */
    private record RemoteReduced(long[] memory, long[] versions, long sentVersion) {
        boolean intact(int bucket) {
            return versions[bucket] == sentVersion;
        }
    }

    /** An item of which only some parts have arrived. */
    private record Partial(long generation, Item item) {}

    private final Map<Object, Partial> partial = new HashMap<>();
    /** Sums that overlap with the backward pass. */
    private final Deque<Runnable> earlySums = new ArrayDeque<>();

    private boolean backward;
    /** The weights of each bucket that are shared with workers on the same machine. */
    private long[] sharedWeights;

    private long[] weightVersions;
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
    private long awakeAtNs;
    private long responsiveSinceNs;
    private boolean poisoned;

    private SimState state;
    /** The buckets held when the generation began. Empty unless the generation resumes from in-memory state. */
    private BitSet heldAtBase;

    private Map<BucketNode, Long> ownRoots;
    /** The sums that this worker computed as its machine's relay. */
    private Map<BucketNode, Long> sums;

    private Map<BucketNode, Long> inbox;
    /** Partial gradient sums that are read from another worker's memory at summation time. */
    private Map<BucketNode, Remote> remote;

    private long[] reduced;
    /** The version of the gradient memory. Incrementing it invalidates references sent earlier. */
    private long[] version;
    /** Reduced buckets in shared memory, which other workers read during their update. */
    private long[] shared;
    /** The version of each shared reduced bucket. */
    private long[] sharedVersions;
    /** The buckets whose reduced gradient is in shared memory. */
    private BitSet sharing;
    /** Reduced buckets that are read from another worker's memory. */
    private Map<Integer, RemoteReduced> remoteReduced;

    private SimDevice device;
    /** The end time of the incoming state transfers. */
    private long receivingUntilNs;

    private long received;
    private Runnable endSnapshot;
    private final Set<String> workDone = new HashSet<>();
    private final Set<String> copying = new HashSet<>();
    private long computing;
    /** A computation that is blocked until the awaited weights arrive. */
    private Runnable gated;

    private BitSet awaited = new BitSet();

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

    boolean hangs() {
        return world.now() < awakeAtNs;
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
        poisoned = false;
        awakeAtNs = 0;
        responsiveSinceNs = world.now();
        queuedInputs.clear();
        member = new Member(id, ++incarnation);
        hardwareVersion = world.hardwareVersion;
        state = new SimState(world.values.buckets);
        reduced = new long[world.values.buckets];
        ownRoots = new HashMap<>();
        sums = new HashMap<>();
        inbox = new HashMap<>();
        remote = new HashMap<>();
        version = new long[1];
        shared = new long[world.values.buckets];
        sharedVersions = new long[world.values.buckets];
        sharing = new BitSet();
        remoteReduced = new HashMap<>();
        device = new SimDevice(world);
        endSnapshot = null;
        workDone.clear();
        copying.clear();
        partial.clear();
        earlySums.clear();
        backward = false;
        sharedWeights = new long[world.values.buckets];
        weightVersions = new long[world.values.buckets];
        gated = null;
        machine = new StepMachine(member, world.values.spec, this);
        tick(member);
        register(member);
    }

    private void tick(Member expectedMember) {
        world.schedule(world.tickNs(5 * MS), () -> {
            if (alive && expectedMember.equals(member)) {
                if (!hangs()) {
                    machine.onTick(world.now());
                }
                tick(expectedMember);
            }
        });
    }

    private void register(Member expectedMember) {
        world.schedule(20 * MS + world.random.nextInt(500) * MS, () -> {
            if (alive && expectedMember.equals(member)) {
                whenAwake(() -> {
                    long inGeneration = machine.phase() == StepMachine.Phase.IDLE ? 0 : machine.generation();
                    world.message(
                            slot,
                            -1,
                            () -> world.coordinator.registered(expectedMember, inGeneration, hardwareVersion));
                });
                register(expectedMember);
            }
        });
    }

    /** Runs the action now, or when the paused process resumes. A restart drops it. */
    void whenAwake(Runnable action) {
        if (!alive) {
            return;
        }
        if (world.now() < awakeAtNs) {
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
        world.schedule(5 * MS + world.random.nextInt(50) * MS, () -> world.coordinator.exited(dead));
        world.schedule(300 * MS + world.random.nextInt(3000) * MS, this::start);
    }

    void hang(long forNs) {
        if (!alive) {
            return;
        }
        awakeAtNs = world.now() + forNs;
        responsiveSinceNs = awakeAtNs;
        Member expectedMember = member;
        world.schedule(forNs + 1, () -> {
            if (alive && expectedMember.equals(member) && world.now() >= awakeAtNs) {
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
    boolean flip() {
        if (!alive || machine.phase() != StepMachine.Phase.STEPPING) {
            return false;
        }
        int[] shared = compared().stream()
                .filter(b -> world.workers.stream()
                        .anyMatch(other -> other != this
                                && other.alive
                                && other.machine.decided() == machine.decided()
                                && other.compared().get(b)))
                .toArray();
        int rounds = 2 * world.values.spec.weightsDigestEvery() + 2;
        if (shared.length == 0 || machine.decided() + rounds > world.values.steps) {
            return false;
        }
        int bucket = shared[world.random.nextInt(shared.length)];
        world.trace(() -> "a bit of bucket " + bucket + " changes at " + id + ", decided " + machine.decided());
        state.set(bucket, state.weight(bucket) ^ 1L << world.random.nextInt(64), state.moment(bucket));
        return true;
    }

    /**
     * Returns the held buckets that will take part in a replica comparison. Excludes buckets that are moving away,
     * because only their compute weights will remain.
     */
    private BitSet compared() {
        BitSet copies = machine.heldBuckets();
        copies.and(machine.plan().generation().heldBy(machine.index()));
        return copies;
    }

    /** Makes the next computation non-finite, as on a faulty device. */
    void poison() {
        poisoned = true;
    }

    String describe() {
        return id
                + (alive
                        ? " alive " + machine.phase() + " gen " + machine.generation() + " decided " + machine.decided()
                        : " dead")
                + (world.now() < awakeAtNs ? " hanging" : "");
    }

    // ---- from the coordinator

    void stop(Member to, long number) {
        if (to.equals(member)) {
            StopReport report = machine.onStop(number);
            if (report.prepared() > report.decided()) {
                // A prepared member has the reduced gradients and needs only the decision, so its copies count.
                report.held().stream().forEach(b -> world.copies.written(member, b, report.prepared()));
            }
            Member expectedMember = member;
            world.message(slot, -1, () -> world.coordinator.stopReport(expectedMember, number, report));
        }
    }

    void plan(Member to, GenerationPlan plan) {
        if (to.equals(member)) {
            boolean newer = plan.generation().number() > machine.generation();
            if (newer) {
                version[0]++;
            }
            machine.onPlan(plan, world.now());
            if (newer) {
                heldAtBase = plan.base().source() == Base.Source.MEMBERS ? machine.heldBuckets() : new BitSet();
            }
        }
    }

    void recorded(Member to, long step) {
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
        if (world.forbidsRepeats && !workDone.add(work)) {
            world.check(false, id + " does this again: " + work);
        }
    }

    private void onDevice(Activity activity, long durationNs, Runnable work) {
        Member expectedMember = member;
        // Occasionally an operation is so slow that it outlives its generation.
        long slowNs = world.chance(0.03) ? world.random.nextInt(1500) * MS : 0;
        long ownNs = slot == world.slowSlot ? 10 * durationNs : durationNs;
        device.submit(activity, ownNs + slowNs, () -> {
            if (alive && expectedMember.equals(member)) {
                whenAwake(work);
            }
        });
    }

    @Override
    public void compute(long generation, long step, LeafRange leaves, BitSet awaiting) {
        long ticket = ++computing;
        awaited = (BitSet) awaiting.clone();
        gated = () -> computeNow(generation, step, leaves, ticket);
        passGate();
    }

    /**
     * Starts the blocked computation once all awaited weights have arrived. Nothing queued after it could have run
     * earlier.
     */
    private void passGate() {
        if (gated != null && awaited.isEmpty()) {
            Runnable open = gated;
            gated = null;
            open.run();
        }
    }

    @Override
    public void weightsArrived(int bucket) {
        awaited.clear(bucket);
        passGate();
    }

    private void computeNow(long generation, long step, LeafRange leaves, long ticket) {
        SimValues values = world.valuesOf(generation);
        checkWeights(values, step - 1);
        long[] weights = state.weights();
        long[] initialWeights = weights.clone();
        double[] losses = new double[leaves.size()];
        long[] corruptionMask = {0};
        if (world.isLong(step, leaves)) {
            onComputing(Activity.COMPUTING, ticket, SimWorld.LONG_LEAF_FACTOR * 110 * MS, () -> {});
        }
        long leavesNs = world.durations.of(Operation.COMPUTE) + world.random.nextInt(50) * MS;
        onComputing(Activity.COMPUTING, ticket, leavesNs, () -> {
            // This step's gradients overwrite those of the previous step.
            version[0]++;
            remoteReduced.clear();
            sharing.clear();
            ownRoots.replaceAll((key, value) -> SimValues.mix(value + 1));
            java.util.Arrays.setAll(reduced, b -> SimValues.mix(reduced[b] + 1));
            for (int leaf = leaves.from(); leaf < leaves.to(); leaf++) {
                losses[leaf - leaves.from()] = values.loss(step, leaf, weights);
            }
            if (poisoned) {
                poisoned = false;
                corruptionMask[0] = world.random.nextLong();
                losses[0] = Double.NaN;
            }
        });
        // Partial gradient sums become ready and are sent bucket by bucket, before the backward pass ends.
        for (int b = world.values.buckets - 1; b >= 0; b--) {
            int bucket = b;
            onComputing(Activity.COMPUTING, ticket, 50 * MS / world.values.buckets, () -> {
                world.checkBits(Arrays.equals(initialWeights, weights), "weights changed under a computation of " + id);
                backward = true;
                Map<LeafTree.Node, Long> leafValues = new HashMap<>();
                for (int leaf = leaves.from(); leaf < leaves.to(); leaf++) {
                    long value = values.gradient(step, bucket, leaf, weights) ^ corruptionMask[0];
                    leafValues.put(new LeafTree.Node(0, leaf), value);
                }
                for (LeafTree.Node root : world.values.tree.roots(leaves)) {
                    ownRoots.put(new BucketNode(bucket, root), subtree(root, leafValues));
                    sums.remove(new BucketNode(bucket, root));
                    machine.onRootReady(generation, step, bucket, root);
                }
            });
        }
        onComputing(Activity.COMPUTING, ticket, 0, () -> {
            backward = false;
            machine.onLeavesDone(generation, step, new LeafSums(losses, new long[losses.length]), world.now());
            finishEarlySums();
        });
    }

    private void add(Runnable sum) {
        long durationNs = world.durations.of(Operation.REDUCE);
        if (!backward) {
            onDevice(Activity.UPDATING, durationNs, sum);
            return;
        }
        earlySums.add(sum);
        world.schedule(
                durationNs,
                () -> whenAwake(() -> {
                    if (earlySums.remove(sum)) {
                        world.earlySums++;
                        sum.run();
                    }
                }));
    }

    private void finishEarlySums() {
        while (!earlySums.isEmpty()) {
            earlySums.poll().run();
        }
    }

    private void onComputing(Activity activity, long ticket, long durationNs, Runnable work) {
        onDevice(activity, durationNs, () -> {
            if (ticket == computing) {
                work.run();
            }
        });
    }

    private long subtree(LeafTree.Node node, Map<LeafTree.Node, Long> leafValues) {
        if (node.level() == 0) {
            return leafValues.get(node);
        }
        LeafTree.Node left = new LeafTree.Node(node.level() - 1, node.index() * 2);
        LeafTree.Node right = new LeafTree.Node(node.level() - 1, node.index() * 2 + 1);
        long leftValue = subtree(left, leafValues);
        return right.first() >= world.values.leaves
                ? leftValue
                : world.values.add(leftValue, subtree(right, leafValues));
    }

    private void checkWeights(SimValues values, long version) {
        for (int b = 0; b < world.values.buckets; b++) {
            world.checkBits(
                    state.weight(b) == values.weight(version, b),
                    id + " starts step " + (version + 1) + " with other weights than those of step " + version);
        }
    }

    @Override
    public void cancelCompute() {
        computing++;
        device.cancel();
        backward = false;
        if (!earlySums.isEmpty()) {
            onDevice(Activity.UPDATING, 0, this::finishEarlySums);
        }
        gated = null;
    }

    @Override
    public void reduce(long generation, long step, int bucket, List<ExchangePlan.Root> gathered) {
        int selfIndex = machine.index();
        add(() -> {
            Map<LeafTree.Node, Long> roots = read(bucket, gathered, selfIndex);
            if (roots == null) {
                ownRoots.replaceAll((key, value) -> key.bucket == bucket ? SimValues.mix(value + 1) : value);
                machine.onReductionLost();
                return;
            }
            long result = world.values.finish(roots);
            keepReduced(bucket, result);
            // Summing in place overwrites the roots.
            for (ExchangePlan.Root root : gathered) {
                Map<BucketNode, Long> memory = root.from() == selfIndex ? ownRoots : inbox;
                memory.computeIfPresent(new BucketNode(bucket, root.node()), (key, value) -> SimValues.mix(value + 1));
            }
            machine.onReduced(
                    generation, step, bucket, SimValues.square(result), SimValues.digest(result), world.now());
        });
    }

    @Override
    public void sum(long generation, long step, int bucket, ExchangePlan.Sum sum) {
        int selfIndex = machine.index();
        world.sums++;
        add(() -> {
            Map<LeafTree.Node, Long> roots = read(bucket, sum.parts(), selfIndex);
            if (roots == null) {
                machine.onReductionLost();
                return;
            }
            sums.put(new BucketNode(bucket, sum.node()), world.values.tree.sum(sum.node(), roots, world.values::add));
            machine.onSummed(generation, step, bucket, sum.node());
        });
    }

    /** Returns the roots' values, or null if one has been overwritten. */
    private Map<LeafTree.Node, Long> read(int bucket, List<ExchangePlan.Root> gathered, int selfIndex) {
        Map<LeafTree.Node, Long> roots = new HashMap<>();
        boolean lost = false;
        for (ExchangePlan.Root root : gathered) {
            BucketNode key = new BucketNode(bucket, root.node());
            Remote remoteRoot = root.from() == selfIndex ? null : remote.get(key);
            if (remoteRoot == null) {
                roots.put(root.node(), (root.from() == selfIndex ? ownRoots : inbox).getOrDefault(key, 0L));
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
    private void keepReduced(int bucket, long result) {
        boolean isShared = world.sharedMemory && readByOthers(bucket);
        sharing.set(bucket, isShared);
        if (isShared) {
            sharedVersions[bucket]++;
            shared[bucket] = result;
        } else {
            ownRoots.replaceAll((key, value) -> key.bucket == bucket ? SimValues.mix(value + 1) : value);
            reduced[bucket] = result;
        }
    }

    /**
     * Returns whether workers on this machine get the reduced bucket from this member under the current plan, which may
     * have changed since the reduction began.
     */
    private boolean readByOthers(int bucket) {
        Generation generation = machine.plan().generation();
        int selfIndex = machine.index();
        return selfIndex >= 0
                && new ExchangePlan(generation, world.values.tree)
                        .reducedGradientReceivers(selfIndex, bucket).stream().anyMatch(other -> generation
                                .members()
                                .get(other)
                                .worker()
                                .node()
                                .equals(id.node()));
    }

    @Override
    public void apply(Decision decision, int[] buckets) {
        world.trace(() -> member + " gen " + machine.generation() + " apply " + decision.step() + " to "
                + java.util.Arrays.toString(buckets));
        SimValues values = world.valuesOf(machine.generation());
        long eachNs = (world.durations.of(Operation.APPLY) + world.random.nextInt(20) * MS) / (buckets.length + 1);
        BitSet lost = new BitSet();
        for (int b : buckets) {
            world.copies.written(member, b, decision.step());
            onDevice(Activity.UPDATING, eachNs, () -> {
                RemoteReduced remote = remoteReduced.get(b);
                state.update(b, remote == null ? ownReduced(b) : remote.memory[b], decision);
                if (remote != null && !remote.intact(b)) {
                    world.staleReads++;
                    lost.set(b);
                } else {
                    machine.onUpdated(decision.step(), b);
                }
            });
        }
        onDevice(Activity.UPDATING, eachNs, () -> {
            machine.onApplied(decision.step(), buckets, lost, world.now());
            for (int b : buckets) {
                world.checkBits(
                        machine.weightVersion(b) != decision.step() || state.equals(values.state(decision.step()), b),
                        id + " applied step " + decision.step() + " to bucket " + b + " with another result");
            }
        });
    }

    private long ownReduced(int bucket) {
        return sharing.get(bucket) ? shared[bucket] : reduced[bucket];
    }

    @Override
    public void digestWeights(long generation, long step, int[] buckets) {
        Digest128[] digests = new Digest128[buckets.length];
        for (int i = 0; i < buckets.length; i++) {
            digests[i] = SimValues.digest(state.weight(buckets[i]));
        }
        onDevice(
                Activity.UPDATING,
                world.durations.of(Operation.DIGEST),
                () -> machine.onDigested(generation, step, digests, world.now()));
    }

    @Override
    public void validate(long generation, long step, LeafRange batches) {
        long ticket = ++computing;
        for (int batch = batches.from(); batch < batches.to(); batch++) {
            int number = batch;
            onComputing(Activity.VALIDATING, ticket, world.durations.of(Operation.VALIDATE), () -> {
                checkWeights(world.valuesOf(generation), step);
                checkNotRepeated("validation batch " + number + " after step " + step);
                machine.onValidated(
                        generation, step, number, SimValues.validationLoss(number, state.weights()), world.now());
            });
        }
    }

    @Override
    public void load(long generation, Base base, List<Integer> states, List<Integer> compute) {
        SimState source = base.source() == Base.Source.CHECKPOINT
                ? world.checkpoints.get(Long.parseLong(base.checkpoint()))
                : world.values.state(0);
        world.trace(() -> member + " gen " + generation + " load " + base + " " + states + " " + compute);
        states.forEach(b -> world.copies.written(member, b, base.step()));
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
        List<Integer> all = new ArrayList<>(states);
        all.addAll(compute);
        if (base.source() == Base.Source.CHECKPOINT) {
            BitSet fetched = machine.plan().generation().heldOn(host());
            world.check(all.stream().allMatch(fetched::get), id + " loads a bucket that its machine did not fetch");
            world.partialLoads += fetched.cardinality() < world.values.buckets ? 1 : 0;
        }
        for (int b : all) {
            checkNotRepeated("load of bucket " + b + " from " + base + (states.contains(b) ? "" : ", weights alone"));
            onDevice(Activity.LOADING, world.durations.of(Operation.LOAD), () -> {
                if (states.contains(b)) {
                    state.set(b, source.weight(b), source.moment(b));
                } else {
                    state.setWeight(b, source.weight(b));
                }
                machine.onLoaded(b, states.contains(b), world.now());
            });
        }
    }

    @Override
    public void retainState(BitSet kept) {
        world.copies.retained(member, machine.plan().generation(), machine.decided(), heldAtBase, kept);
        for (int b = kept.nextClearBit(0); b < world.values.buckets; b = kept.nextClearBit(b + 1)) {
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
        Member expectedMember = member;
        // State is copied immediately, because training does not wait for its receiver.
        long[] copy = item.kind() == ItemKind.STATE ? bytes(item) : null;
        world.schedule(world.random.nextInt(2_000_000), () -> {
            if (alive && expectedMember.equals(member) && machine.generation() == generation) {
                long[] bytes = copy == null ? bytes(item) : copy;
                // In some schedules a state transfer takes longer than a step.
                long longerNs = copy != null && world.slowCopies ? world.random.nextInt(300) * MS : 0;
                Runnable arrive = () -> world.frame(slot, to.slot, () -> to.arrive(generation, from, item, bytes));
                if (copy != null && to.alive && to.machine.phase() == StepMachine.Phase.CATCHING_UP) {
                    copy(to, generation + " " + peer + " " + item, longerNs, arrive);
                } else {
                    world.schedule(longerNs, arrive);
                }
            }
        });
    }

    /**
     * Transfers state to a member that is catching up. The receiver sees continuous progress, and repeated requests
     * during the transfer are ignored.
     */
    private void copy(SimWorker to, String transferKey, long longerNs, Runnable arrive) {
        long durationNs = world.durations.of(Operation.COPY) + longerNs;
        if (copying.add(transferKey)) {
            to.receivingUntilNs = Math.max(to.receivingUntilNs, world.now() + durationNs);
            world.schedule(durationNs, () -> {
                copying.remove(transferKey);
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
            Remote root = new Remote(ownRoots, version, version[0]);
            world.frame(slot, to.slot, () -> to.arriveRemote(generation, from, item, root));
        } else {
            RemoteReduced bucket = new RemoteReduced(shared, sharedVersions, sharedVersions[item.bucket()]);
            world.frame(slot, to.slot, () -> to.arriveRemote(generation, from, item, bucket));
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
        RemoteReduced reference = new RemoteReduced(sharedWeights, weightVersions, weightVersions[b]);
        world.frame(slot, to.slot, () -> {
            if (reference.intact(b)) {
                to.arrive(generation, from, item, new long[] {reference.memory[b]});
            } else if (to.machine.generation() == generation && to.machine.claim(from, item)) {
                world.staleReads++;
                to.state.setWeight(b, reference.memory[b]);
            }
        });
    }

    private long[] bytes(Item item) {
        int b = item.bucket();
        return switch (item.kind()) {
            case GRADIENT -> {
                BucketNode key = new BucketNode(b, item.node());
                yield new long[] {sums.containsKey(key) ? sums.get(key) : ownRoots.get(key)};
            }
            case REDUCED -> new long[] {ownReduced(b)};
            case WEIGHTS -> new long[] {state.weight(b)};
            case STATE -> new long[] {state.weight(b), state.moment(b)};
            case PREPARED -> throw new IllegalArgumentException("not an item with memory");
        };
    }

    private void arriveRemote(long generation, int from, Item item, Remote root) {
        if (machine.generation() != generation) {
            world.dropped++;
        } else if (machine.claim(from, item)) {
            remote.put(new BucketNode(item.bucket(), item.node()), root);
            machine.onItem(from, item, world.now());
        }
    }

    private void arriveRemote(long generation, int from, Item item, RemoteReduced bucket) {
        if (machine.generation() != generation) {
            world.dropped++;
        } else if (machine.claim(from, item)) {
            if (!bucket.intact(item.bucket())) {
                world.staleReads++;
                return;
            }
            sharing.clear(item.bucket());
            remoteReduced.put(item.bucket(), bucket);
            machine.onItem(from, item, world.now());
        }
    }

    private void arrive(long generation, int from, Item item, long[] bytes) {
        if (machine.generation() != generation) {
            world.dropped++;
            return;
        }
        if (!machine.claim(from, item)) {
            return;
        }
        if (item.kind() == ItemKind.WEIGHTS && world.slowCopies && world.chance(0.3)) {
            arriveInParts(generation, from, item, bytes);
        } else {
            store(generation, from, item, bytes);
        }
    }

    /**
     * Simulates a slow transfer, which writes to memory from the claim until the last part. Completing an item cancels
     * its other transfers.
     */
    private void arriveInParts(long generation, int from, Item item, long[] bytes) {
        Member expectedMember = member;
        Object transfer = new Object();
        partial.put(transfer, new Partial(generation, item));
        state.setWeight(item.bucket(), SimValues.mix(bytes[0]));
        if (item.step() > machine.plan().base().step()) {
            // Deliver a duplicate from the previous step, as if a stalled connection had delayed it.
            long[] older = {world.valuesOf(generation).weight(item.step() - 1, item.bucket())};
            arrive(generation, from, Item.weights(item.step() - 1, item.bucket()), older);
        }
        world.schedule(
                world.random.nextInt(200) * MS,
                () -> whenAwake(() -> {
                    if (expectedMember.equals(member)
                            && partial.remove(transfer) != null
                            && machine.generation() == generation) {
                        store(generation, from, item, bytes);
                    }
                }));
    }

    private void store(long generation, int from, Item item, long[] bytes) {
        int b = item.bucket();
        if (item.kind() == ItemKind.WEIGHTS) {
            partial.values().removeIf(other -> other.generation != generation || other.item.equals(item));
            world.checkBits(
                    partial.values().stream().noneMatch(other -> other.item.bucket() == b),
                    id + " receives weights of two steps into bucket " + b);
        }
        switch (item.kind()) {
            case GRADIENT -> {
                remote.remove(new BucketNode(b, item.node()));
                inbox.put(new BucketNode(b, item.node()), bytes[0]);
            }
            case REDUCED -> {
                remoteReduced.remove(b);
                keepReduced(b, bytes[0]);
            }
            case WEIGHTS -> {
                state.setWeight(b, bytes[0]);
                world.checkBits(
                        bytes[0] == world.valuesOf(generation).weight(item.step(), b),
                        id + " received other weights than those of step " + item.step());
            }
            case STATE -> {
                world.backgroundCopies += machine.phase() == StepMachine.Phase.STEPPING ? 1 : 0;
                state.set(b, bytes[0], bytes[1]);
                world.copies.written(member, b, item.step());
                world.checkBits(
                        state.equals(world.valuesOf(generation).state(item.step()), b),
                        id + " received other state than that of step " + item.step());
            }
            case PREPARED -> throw new IllegalArgumentException("not an item with memory");
        }
        machine.onItem(from, item, world.now());
    }

    @Override
    public void sendPrepared(int peer, Prepared prepared) {
        long generation = machine.generation();
        int from = machine.index();
        SimWorker to = peerOf(peer);
        world.frame(slot, to.slot, () -> {
            if (to.machine.generation() == generation) {
                to.machine.onPrepared(from, prepared, world.now());
            }
        });
    }

    @Override
    public void requestItems(int peer, List<Item> missing) {
        long generation = machine.generation();
        int from = machine.index();
        SimWorker to = peerOf(peer);
        world.frame(slot, to.slot, () -> {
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
    public void requestBlocks(long generation, long first, long last, LeafRange leaves) {
        for (long step = first; step <= last; step++) {
            for (int leaf = leaves.from(); leaf < leaves.to(); leaf++) {
                if (!world.chance(0.02)) {
                    long wantedStep = step;
                    int wantedLeaf = leaf;
                    Member expectedMember = member;
                    world.schedule(MS + world.random.nextInt(10) * MS, () -> {
                        if (alive && expectedMember.equals(member)) {
                            whenAwake(() -> {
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
            world.checkBits(
                    state.equals(world.valuesOf(generation).state(step), b),
                    id + " saves other state than that of " + step);
            saved.put(b, new long[] {state.weight(b), state.moment(b)});
        }
        world.check(endSnapshot == null, id + " starts a snapshot while it writes another");
        checkNotRepeated("snapshot of step " + step + ", buckets " + Arrays.toString(buckets));
        Member expectedMember = member;
        boolean[] ended = {false};
        Consumer<WorkerProtocol.PartReport> end = part -> {
            if (alive && expectedMember.equals(member) && !ended[0]) {
                ended[0] = true;
                whenAwake(() -> {
                    endSnapshot = null;
                    world.message(slot, -1, () -> world.coordinator.part(part, saved));
                    machine.onSnapshotEnded(world.now());
                });
            }
        };
        RunId run = new RunId("sim");
        endSnapshot =
                () -> end.accept(new WorkerProtocol.SaveFailed(run, expectedMember, generation, step, "cancelled"));
        world.schedule(
                world.durations.of(Operation.SNAPSHOT) + world.random.nextInt(200) * MS,
                () -> end.accept(new WorkerProtocol.Saved(
                        run, expectedMember, generation, step, appliedSteps, "", 0, List.of())));
    }

    @Override
    public void cancelSnapshot() {
        if (endSnapshot != null) {
            world.schedule(MS, endSnapshot);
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
