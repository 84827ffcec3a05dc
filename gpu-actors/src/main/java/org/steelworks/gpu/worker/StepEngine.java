package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneCounters;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.RemoteItem;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.progress.InflowMeter;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.step.AuditTask;
import org.steelworks.core.step.Item;
import org.steelworks.core.step.Prepared;
import org.steelworks.core.step.StepMachine;
import org.steelworks.core.step.StepPort;
import org.steelworks.core.step.WaitReporter;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.gpu.train.StepSpecs;

/**
 * Connects one run's step machine to the device and the data plane. Agent thread only. Device results are posted back
 * to that thread.
 */
final class StepEngine implements StepPort {
    /**
     * The maximum characters of a prompt with its answers, which keeps the message small enough for the control link.
     */
    private static final int MAX_TEXT_CHARS = 1 << 18;

    private final RunSetup setup;
    private final Member self;
    private final DataPlane dataPlane;
    private final RunDevice runDevice;
    private final SnapshotWriter snapshots;
    private final CoordinatorLink coordinator;
    private final double peakFlops;
    private final WorkerMemory memory;
    private final StepMachine machine;
    private final BlockMemory blocks;
    private final LeafTree tree;
    private final DeviceTasks tasks;
    private final WeightExchange weights;
    private final PeerExchange peers;
    private final LinkMonitor links;
    private final RemoteReplies replies;
    private final WaitReporter waits;
    /** The number of item fragments received as of the last tick. */
    private long fragmentsReceived;
    /** The number of fully received items. Partly received large items are counted in {@link #fragmentsReceived}. */
    private long itemsReceived;

    private boolean closed;

    /**
     * @param updates null if updates run on the device thread
     * @param agentExecutor runs a task on the agent thread, and may be called from any thread
     * @param onFatalError receives errors that must end this process
     * @param peakFlops the device's peak FLOP/s
     */
    StepEngine(
            RunSetup setup,
            Member self,
            DataPlane dataPlane,
            DeviceThread device,
            UpdateThread updates,
            RunDevice runDevice,
            SnapshotWriter snapshots,
            Consumer<Runnable> agentExecutor,
            CoordinatorLink coordinator,
            Consumer<Throwable> onFatalError,
            Consumer<FaultPoint> faults,
            double peakFlops,
            WorkerMemory memory) {
        this.setup = setup;
        this.self = self;
        this.dataPlane = dataPlane;
        this.links = new LinkMonitor(dataPlane.endpoint());
        this.runDevice = runDevice;
        this.snapshots = snapshots;
        this.coordinator = coordinator;
        this.peakFlops = peakFlops;
        this.memory = memory;
        this.tree = new LeafTree(setup.train().leaves());
        this.blocks = new BlockMemory(setup.train().leafSequences() * setup.sampleLength());
        this.machine =
                new StepMachine(self, StepSpecs.of(setup, runDevice.memory().buckets()), this);
        // A late result would start more work on a device that is closing.
        Consumer<Runnable> whileOpen = task -> agentExecutor.accept(() -> runIfOpen(task));
        this.tasks = new DeviceTasks(setup, device, updates, runDevice, blocks, machine, whileOpen, onFatalError);
        this.weights = new WeightExchange(setup, dataPlane, runDevice.memory(), tasks, faults);
        this.peers = new PeerExchange(setup.run().tag(), self, dataPlane, runDevice, machine, weights, this::report);
        this.replies = new RemoteReplies(setup.run(), self, coordinator);
        this.waits =
                new WaitReporter(reason -> coordinator.send(new WorkerProtocol.Awaiting(setup.run(), self, reason)));
        runDevice.setReplyRecord(replies);
        runDevice.setWaitListener(waits::onWait);
        runDevice.setAnswerListener(prompt ->
                coordinator.send(new WorkerProtocol.Answered(setup.run(), self, prompt.truncatedTo(MAX_TEXT_CHARS))));
    }

    StepMachine machine() {
        return machine;
    }

    /** Builds the message that offers this worker to the run. */
    WorkerProtocol.Offered offer() {
        boolean idle = machine.phase() == StepMachine.Phase.IDLE || machine.phase() == StepMachine.Phase.STOPPED;
        return new WorkerProtocol.Offered(
                setup.run(),
                self,
                runDevice.fingerprint(),
                dataPlane.endpoint(),
                idle ? 0 : machine.generation(),
                peakFlops,
                memory,
                runDevice.kernels().fallback());
    }

    // ---- from the coordinator

    void stop(long number) {
        if (number >= machine.generation()) {
            reportLinkProblem(links.stop());
        }
        coordinator.send(new WorkerProtocol.Stopped(setup.run(), self, number, machine.onStop(number)));
    }

    /**
     * Starts opening the streams and TCP connections to workers that a coming plan will name. It may be called in any
     * phase and any number of times, and changes nothing in the current generation. The next plan closes the links that
     * it does not need.
     *
     * @param members may include this worker
     * @param endpoints in the order of {@code members}
     */
    void openLinks(List<Member> members, List<Endpoint> endpoints) {
        peers.openLinks(members, endpoints);
    }

    void enter(GenerationPlan plan, List<Endpoint> endpoints, Endpoint feed, long nowNs) {
        Generation generation = plan.generation();
        if (machine.wouldEnter(generation.number())) {
            cancelCompute();
            tasks.invalidateWeights();
            replies.enterGeneration(generation.number());
            ExchangePlan exchange = new ExchangePlan(generation, tree);
            peers.enter(generation, exchange, endpoints, feed);
            links.enter(feed, nowNs);
            blocks.setWindow(0, -1, new LeafRange(0, 0));
            runDevice.roots().enterGeneration(exchange.nodes());
            configureReducedSharing(generation, exchange, endpoints);
        }
        machine.onPlan(plan, nowNs);
    }

    /** Marks the reduced buckets that other holders on this machine read directly from this member's memory. */
    private void configureReducedSharing(Generation generation, ExchangePlan exchange, List<Endpoint> endpoints) {
        int selfIndex = generation.indexOf(self);
        BitSet readByOthers = new BitSet();
        for (int b = 0; b < generation.bucketCount(); b++) {
            readByOthers.set(
                    b,
                    selfIndex >= 0
                            && exchange.reducedGradientReceivers(selfIndex, b).stream()
                                    .anyMatch(holder -> isLocal(endpoints.get(holder))));
        }
        runDevice.reduced().enterGeneration(readByOthers);
    }

    private boolean isLocal(Endpoint endpoint) {
        return endpoint.machine().equals(dataPlane.endpoint().machine());
    }

    void onRecorded(long step) {
        machine.onRecorded(step);
    }

    void onReplies(WorkerProtocol.ReplyAnswer answer) {
        replies.onAnswer(answer);
    }

    void tick(long nowNs) {
        waits.onTick(() -> progress().activity().isWork(), nowNs);
        if (tasks.validation() != null) {
            tasks.validation().poll(nowNs);
        }
        long parts = dataPlane.counters().get(DataPlaneCounters.Counter.PARTS_IN);
        if (parts != fragmentsReceived) {
            fragmentsReceived = parts;
            machine.onArriving(nowNs);
        }
        snapshots.tick(nowNs);
        machine.onTick(nowNs);
        peers.updateLinkState(links, nowNs);
        reportLinkProblem(links.checkTimeout());
    }

    private void reportLinkProblem(Reason reason) {
        if (!reason.isEmpty()) {
            coordinator.send(new WorkerProtocol.Unreached(setup.run(), self, reason));
        }
    }

    private void runIfOpen(Runnable task) {
        if (!closed) {
            task.run();
        }
    }

    void close() {
        closed = true;
        cancelCompute();
        peers.close();
        runDevice.pins().abandon();
    }

    // ---- device

    @Override
    public Progress progress() {
        return tasks.progress(itemsReceived + fragmentsReceived);
    }

    @Override
    public void compute(long generation, long step, LeafRange leaves, BitSet pendingWeightBuckets, AuditTask audit) {
        tasks.compute(generation, step, leaves, pendingWeightBuckets, audit);
    }

    @Override
    public void weightsArrived(int bucket) {
        tasks.weightsArrived(bucket);
    }

    @Override
    public boolean agreeOnSharing() {
        return weights.agree();
    }

    @Override
    public void shareWeights(int bucket) {
        weights.share(bucket);
    }

    @Override
    public void cancelCompute() {
        tasks.cancelCompute();
    }

    @Override
    public void validate(long generation, long step, LeafRange batches) {
        tasks.validate(
                generation, step, batches, missing -> peers.requestBlocks(generation, missing, ValidationRun.STEP));
    }

    @Override
    public void reduce(long generation, long step, int bucket, List<ExchangePlan.Root> roots) {
        tasks.reduce(generation, step, bucket, roots);
    }

    @Override
    public void sum(long generation, long step, int bucket, ExchangePlan.Sum sum) {
        tasks.sum(generation, step, bucket, sum);
    }

    @Override
    public boolean overlapsUpdates() {
        return tasks.overlapsUpdates();
    }

    @Override
    public void apply(Decision decision, int[] buckets) {
        tasks.apply(decision, buckets);
    }

    @Override
    public void digestWeights(long generation, long step, int[] buckets) {
        tasks.digestWeights(generation, step, buckets);
    }

    @Override
    public void load(long generation, Base base, List<Integer> states, List<Integer> weights) {
        tasks.load(generation, base, states, weights);
    }

    @Override
    public void retainState(BitSet heldBuckets) {
        for (int b = heldBuckets.nextClearBit(0);
                b < runDevice.memory().buckets().size();
                b = heldBuckets.nextClearBit(b + 1)) {
            runDevice.pins().beforeReplace(b);
        }
        tasks.release(runDevice.memory().retain(heldBuckets));
        Generation generation = machine.plan().generation();
        ExchangePlan exchange = new ExchangePlan(generation, tree);
        int selfIndex = machine.index();
        tasks.release(runDevice
                .roots()
                .retainInbox(b -> generation.primary(b) == selfIndex
                        || !exchange.relaySums(selfIndex, b).isEmpty()));
    }

    @Override
    public void snapshot(long generation, long step, long appliedSteps, int[] buckets) {
        List<Bucket> ranges = new ArrayList<>();
        for (int bucket : buckets) {
            ranges.add(runDevice.memory().buckets().bucket(bucket));
        }
        snapshots.begin(
                new SnapshotWriter.Snapshot(setup.run(), self, generation, step, appliedSteps, ranges), report -> {
                    coordinator.send(report);
                    machine.onSnapshotEnded(System.nanoTime());
                });
    }

    @Override
    public void cancelSnapshot() {
        runDevice.pins().abandon();
    }

    // ---- to peers

    @Override
    public void send(int peer, Item item) {
        peers.send(peer, item);
    }

    @Override
    public void sendPrepared(List<Integer> recipients, Prepared prepared) {
        peers.sendPrepared(recipients, prepared);
    }

    @Override
    public void requestItems(List<Integer> owners, List<Item> missing) {
        peers.requestMissing(owners, missing);
    }

    @Override
    public long roundTripNs() {
        return dataPlane.roundTripNs();
    }

    @Override
    public void requestBlocks(long generation, long first, long last, LeafRange leaves, AuditTask audit) {
        blocks.setWindow(first, last, leaves, audit);
        for (long step = first; step <= last; step++) {
            requestMissingBlocks(generation, step, leaves);
            if (step == audit.step()) {
                audit.ranges().forEach(range -> requestMissingBlocks(generation, audit.step(), range));
            }
        }
    }

    private void requestMissingBlocks(long generation, long step, LeafRange leaves) {
        boolean allPresent = true;
        for (int leaf = leaves.from(); leaf < leaves.to(); leaf++) {
            if (blocks.has(step, leaf)) {
                machine.onBlock(step, leaf, System.nanoTime());
            } else {
                allPresent = false;
            }
        }
        if (!allPresent) {
            peers.requestBlocks(generation, leaves, step);
        }
    }

    @Override
    public List<InflowMeter.Inflow> takeInflows() {
        return peers.takeInflows();
    }

    @Override
    public void report(StepNotice notice) {
        coordinator.send(new WorkerProtocol.Notified(setup.run(), self, notice));
    }

    // ---- from peers

    ByteBuffer destination(FrameKey key, int totalLength) {
        if (!peers.isCurrent(key)) {
            return null;
        }
        if (key.kind() == FrameKind.BLOCK && key.step() == ValidationRun.STEP) {
            return tasks.validation() == null ? null : tasks.validation().destination(key.leaf(), totalLength);
        }
        if (key.kind() == FrameKind.BLOCK) {
            return blocks.destination(key.step(), key.leaf(), totalLength);
        }
        return peers.destination(key, totalLength);
    }

    boolean onRemote(FrameKey key, int totalLength, RemoteItem bytes, long nowNs) {
        return peers.onRemote(key, totalLength, bytes, nowNs);
    }

    void complete(FrameKey key, ByteBuffer memory, long nowNs) {
        if (!peers.isCurrent(key)) {
            return;
        }
        if (key.kind() != FrameKind.MISSING) {
            itemsReceived++;
        }
        if (key.kind() == FrameKind.BLOCK) {
            onBlock(key, nowNs);
        } else {
            peers.complete(key, memory, nowNs);
        }
    }

    private void onBlock(FrameKey key, long nowNs) {
        if (key.step() == ValidationRun.STEP) {
            if (tasks.validation() != null) {
                tasks.validation().complete(key.leaf());
            }
        } else if (blocks.markReceived(key.step(), key.leaf())) {
            machine.onBlock(key.step(), key.leaf(), nowNs);
        }
    }
}
