package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneCounters;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.core.aeron.RemoteItem;
import org.steelworks.core.aeron.SendListener;
import org.steelworks.core.aeron.SendResult;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.frame.CreditFrame;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.frame.MissingFrame;
import org.steelworks.core.frame.PreparedFrame;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.step.Item;
import org.steelworks.core.step.ItemKind;
import org.steelworks.core.step.Prepared;
import org.steelworks.core.step.StepMachine;
import org.steelworks.core.step.StepPort;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.reduce.BucketReducer;
import org.steelworks.gpu.train.RootListener;
import org.steelworks.gpu.train.RunDevice;
import org.steelworks.gpu.train.StepSpecs;

/**
 * A worker's part in one run: the step machine with a real device and the data plane. Agent thread only; what the device
 * answers is posted back to that thread.
 */
final class StepEngine implements StepPort {
    /** State transfers that may be under way at once: bounds the memory that copies take. */
    private static final int STATE_TRANSFERS = 8;

    private static final int STATE_PARTS = 3;
    /** Characters of a prompt with its answers: a message stays small beside what the control link carries. */
    private static final int MOST_TEXT = 1 << 18;

    private static final PeerId FEED = new PeerId("feed");

    private final RunSetup setup;
    private final Member self;
    private final long runTag;
    private final DataPlane plane;
    private final DeviceThread device;
    private final RunDevice work;
    private final SnapshotWriter snapshots;
    private final Consumer<Runnable> agent;
    private final CoordinatorLink voice;
    private final Consumer<Throwable> fatal;
    private final double peakFlops;
    private final StepMachine machine;
    private final BlockMemory blocks;
    private final LeafTree tree;
    private final List<List<Bucket>> sections;
    private final AtomicLong computeTicket = new AtomicLong();
    private ValidationRun validation;
    private WeightGate weightGate;
    private final Map<Item, ByteBuffer> arrivingState = new HashMap<>();
    private final StateBuffers stateBuffers = new StateBuffers(STATE_TRANSFERS);
    private final Set<PeerId> connected = new HashSet<>();
    private final LinkWatch links;
    private int stateSends;
    private int requests;
    /** As of the last tick. */
    private long partsIn;
    /** Items that arrived whole. Large items also count while they arrive, in {@link #partsIn}. */
    private long received;
    /** Written by the device thread. */
    private volatile Activity activity = Activity.IDLE;

    /**
     * @param agent runs something on the agent thread; any thread may call it
     * @param fatal told of what ends this process
     * @param peakFlops what the device can do at most, FLOP/s
     */
    StepEngine(
            RunSetup setup,
            Member self,
            DataPlane plane,
            DeviceThread device,
            RunDevice work,
            SnapshotWriter snapshots,
            Consumer<Runnable> agent,
            CoordinatorLink voice,
            Consumer<Throwable> fatal,
            double peakFlops) {
        this.setup = setup;
        this.self = self;
        this.runTag = setup.run().tag();
        this.plane = plane;
        this.links = new LinkWatch(plane.endpoint());
        this.device = device;
        this.work = work;
        this.snapshots = snapshots;
        this.agent = agent;
        this.voice = voice;
        this.fatal = fatal;
        this.peakFlops = peakFlops;
        this.tree = new LeafTree(setup.train().leaves());
        this.sections = work.memory().buckets().bySection(work.memory().table());
        this.blocks = new BlockMemory(setup.train().leafSequences() * setup.sampleLength());
        this.machine = new StepMachine(
                self, StepSpecs.of(setup, work.memory().buckets().size()), this);
        work.listen(prompt -> voice.say(new WorkerProtocol.Answered(setup.run(), self, prompt.within(MOST_TEXT))));
    }

    StepMachine machine() {
        return machine;
    }

    /** What the worker offers to the run. */
    WorkerProtocol.Offered offer() {
        boolean idle = machine.phase() == StepMachine.Phase.IDLE || machine.phase() == StepMachine.Phase.STOPPED;
        return new WorkerProtocol.Offered(
                setup.run(), self, work.fingerprint(), plane.endpoint(), idle ? 0 : machine.generation(), peakFlops);
    }

    // ---- from the coordinator

    void stop(long number) {
        if (number >= machine.generation()) {
            tellOfLinks(links.stop());
        }
        voice.say(new WorkerProtocol.Stopped(setup.run(), self, number, machine.onStop(number)));
    }

    void enter(GenerationPlan plan, List<Endpoint> endpoints, Endpoint feed, long nowNs) {
        Generation generation = plan.generation();
        if (generation.number() > machine.generation()) {
            cancelCompute();
            plane.cancelOlder(runTag, generation.number());
            plane.accept(runTag, generation.number());
            connect(generation, endpoints, feed);
            links.enter(feed, nowNs);
            arrivingState.clear();
            stateBuffers.clear();
            blocks.want(0, -1, new LeafRange(0, 0));
            ExchangePlan exchange = new ExchangePlan(generation, tree);
            work.roots().enterGeneration(exchange.nodes());
            enterReduced(generation, exchange, endpoints);
        }
        machine.onPlan(plan, nowNs);
    }

    private void connect(Generation generation, List<Endpoint> endpoints, Endpoint feed) {
        Set<PeerId> wanted = new HashSet<>();
        for (int i = 0; i < endpoints.size(); i++) {
            Member member = generation.members().get(i);
            if (!member.equals(self)) {
                PeerId peer = peer(member);
                wanted.add(peer);
                if (connected.add(peer)) {
                    plane.connect(peer, endpoints.get(i));
                }
            }
        }
        wanted.add(FEED);
        plane.connect(FEED, feed);
        connected.add(FEED);
        for (PeerId peer : Set.copyOf(connected)) {
            if (!wanted.contains(peer)) {
                plane.disconnect(peer);
                connected.remove(peer);
            }
        }
    }

    /** What this member reduces, or has for its machine, is read where it lies by holders of this machine. */
    private void enterReduced(Generation generation, ExchangePlan exchange, List<Endpoint> endpoints) {
        int me = generation.indexOf(self);
        BitSet readByOthers = new BitSet();
        for (int b = 0; b < generation.buckets(); b++) {
            readByOthers.set(
                    b, me >= 0 && exchange.reducedTo(me, b).stream().anyMatch(holder -> isHere(endpoints.get(holder))));
        }
        work.reduced().enterGeneration(readByOthers);
    }

    private boolean isHere(Endpoint endpoint) {
        return endpoint.machine().equals(plane.endpoint().machine());
    }

    void recorded(long step) {
        machine.onRecorded(step);
    }

    void tick(long nowNs) {
        if (validation != null) {
            validation.work(nowNs);
        }
        long parts = plane.counters().get(DataPlaneCounters.Counter.PARTS_IN);
        if (parts != partsIn) {
            partsIn = parts;
            machine.onArriving(nowNs);
        }
        snapshots.tick(nowNs);
        machine.onTick(nowNs);
        links.look(plane.isReached(), plane.connected(FEED), plane.shortage(connected), nowNs);
        tellOfLinks(links.refusal());
    }

    private void tellOfLinks(Reason refusal) {
        if (!refusal.isEmpty()) {
            voice.say(new WorkerProtocol.Unreached(setup.run(), self, refusal));
        }
    }

    void close() {
        cancelCompute();
        plane.leave(runTag);
        connected.forEach(plane::disconnect);
        work.pins().abandon();
    }

    private static PeerId peer(Member member) {
        return new PeerId(member.toString());
    }

    private PeerId peer(int index) {
        return peer(machine.plan().generation().members().get(index));
    }

    // ---- device

    @Override
    public Progress progress() {
        Activity now = activity;
        if (work.pins().isWaiting()) {
            now = Activity.SAVING;
        } else if (weightGate != null && weightGate.isWaiting()) {
            now = Activity.IDLE;
        } else if (now == Activity.IDLE && validation != null) {
            now = Activity.WAITING_FOR_DATA;
        }
        return new Progress(now, device.progress().done(), device.progress().cpuNs(), received + partsIn);
    }

    private <T> T tracked(Activity doing, Callable<T> body) throws Exception {
        DeviceProgress.advance();
        activity = doing;
        try {
            return body.call();
        } finally {
            activity = Activity.IDLE;
        }
    }

    private <T> void onDevice(Activity doing, String what, Callable<T> body, Consumer<T> answer) {
        var unused = device.submit(what, () -> tracked(doing, body)).whenComplete((result, error) -> {
            if (error == null) {
                agent.accept(() -> answer.accept(result));
            } else if (error instanceof RewardFailed) {
                agent.accept(() -> report(new StepNotice.Failed(machine.generation(), error.getMessage())));
            } else if (!(error instanceof ComputeCancelled)) {
                fatal.accept(error);
            }
        });
    }

    @Override
    public void compute(long generation, long step, LeafRange leaves, BitSet awaited) {
        long ticket = computeTicket.incrementAndGet();
        WeightGate gate = new WeightGate(sections, awaited);
        weightGate = gate;
        onDevice(
                Activity.COMPUTING,
                "gradients of step " + step,
                () -> work.compute(
                        step,
                        leaves,
                        leaf -> tokens(ticket, step, leaf),
                        () -> computeTicket.get() != ticket,
                        new RootListener() {
                            @Override
                            public void onRoot(LeafTree.Node root, int section) {
                                agent.accept(() -> rootReady(generation, step, root, section));
                            }

                            @Override
                            public void beforeForward(int section) {
                                gate.await(section);
                            }
                        }),
                done -> machine.onLeavesDone(generation, step, done, System.nanoTime()));
    }

    @Override
    public void weightsArrived(int bucket) {
        if (weightGate != null) {
            weightGate.arrived(bucket);
        }
    }

    /** A new generation gives up the blocks of the one before, while this thread may still be at its leaves. */
    private int[] tokens(long ticket, long step, int leaf) {
        int[] tokens = blocks.find(step, leaf);
        if (computeTicket.get() != ticket) {
            throw new ComputeCancelled("leaf " + leaf + " of step " + step);
        }
        if (tokens == null) {
            throw new IllegalStateException("the tokens of step " + step + ", leaf " + leaf + " are not in memory");
        }
        return tokens;
    }

    private void rootReady(long generation, long step, LeafTree.Node root, int section) {
        for (Bucket bucket : sections.get(section)) {
            machine.onRootReady(generation, step, bucket.ordinal(), root);
        }
    }

    @Override
    public void cancelCompute() {
        computeTicket.incrementAndGet();
        if (weightGate != null) {
            weightGate.cancel();
        }
        validation = null;
    }

    @Override
    public void validate(long generation, long step, LeafRange batches) {
        long ticket = computeTicket.incrementAndGet();
        ValidationRun run = new ValidationRun(
                batches,
                setup.train().microBatch() * setup.sampleLength(),
                missing -> askFeed(generation, missing, ValidationRun.STEP),
                (batch, tokens) -> onDevice(
                        Activity.VALIDATING,
                        "validation batch " + batch + " after step " + step,
                        () -> work.validationLoss(tokens, () -> computeTicket.get() != ticket),
                        loss -> onValidationLoss(ticket, generation, step, batch, loss)));
        validation = run;
        run.work(System.nanoTime());
    }

    private void onValidationLoss(long ticket, long generation, long step, int batch, double loss) {
        if (computeTicket.get() == ticket) {
            validation.done(batch, System.nanoTime());
            if (validation.ended()) {
                validation = null;
            }
            machine.onValidated(generation, step, batch, loss, System.nanoTime());
        }
    }

    @Override
    public void reduce(long generation, long step, int bucket, List<ExchangePlan.Root> roots) {
        int me = machine.index();
        onDevice(
                Activity.UPDATING,
                "reduce bucket " + bucket,
                () -> work.reduce(bucket, roots, me),
                (Optional<BucketReducer.Reduced> result) -> result.ifPresentOrElse(
                        reduced -> machine.onReduced(
                                generation, step, bucket, reduced.square(), reduced.digest(), System.nanoTime()),
                        machine::onReductionLost));
    }

    @Override
    public void sum(long generation, long step, int bucket, ExchangePlan.Sum sum) {
        int me = machine.index();
        onDevice(
                Activity.UPDATING,
                "add up a part of bucket " + bucket,
                () -> work.sum(bucket, sum, me),
                (Boolean intact) -> {
                    if (intact) {
                        machine.onSummed(generation, step, bucket, sum.node());
                    } else {
                        machine.onReductionLost();
                    }
                });
    }

    @Override
    public void apply(Decision decision, int[] buckets) {
        onDevice(
                Activity.UPDATING,
                "apply step " + decision.step(),
                () -> work.apply(decision, buckets),
                (BitSet lost) -> machine.onApplied(decision.step(), buckets, lost, System.nanoTime()));
    }

    @Override
    public void digestWeights(long generation, long step, int[] buckets) {
        onDevice(
                Activity.UPDATING,
                "digest weights of step " + step,
                () -> work.digestWeights(buckets),
                digests -> machine.onDigested(generation, step, digests, System.nanoTime()));
    }

    @Override
    public void load(long generation, Base base, List<Integer> states, List<Integer> weights) {
        work.pins().abandon();
        for (int bucket : states) {
            load(base, bucket, true);
        }
        for (int bucket : weights) {
            load(base, bucket, false);
        }
    }

    private void load(Base base, int bucket, boolean state) {
        onDevice(
                Activity.LOADING,
                "load bucket " + bucket,
                () -> {
                    work.load(base, bucket, state);
                    return bucket;
                },
                done -> machine.onLoaded(done, state, System.nanoTime()));
    }

    @Override
    public void snapshot(long generation, long step, long appliedSteps, int[] buckets) {
        List<Bucket> ranges = new ArrayList<>();
        for (int bucket : buckets) {
            ranges.add(work.memory().buckets().bucket(bucket));
        }
        snapshots.begin(
                new SnapshotWriter.Snapshot(setup.run(), self, generation, step, appliedSteps, ranges), report -> {
                    voice.say(report);
                    machine.onSnapshotEnded(System.nanoTime());
                });
    }

    @Override
    public void cancelSnapshot() {
        work.pins().abandon();
    }

    // ---- to peers

    @Override
    public void send(int peer, Item item) {
        int b = item.bucket();
        switch (item.kind()) {
            case GRADIENT -> push(peer, item, work.roots().leaving(b, item.node()));
            case REDUCED -> push(peer, item, work.reduced().bytes(b));
            case WEIGHTS -> push(peer, item, work.memory().computeWeight(b));
            case STATE -> sendState(peer, item);
            case PREPARED -> throw new IllegalArgumentException("Prepared has no memory of its own");
        }
    }

    private void push(int peer, Item item, ByteBuffer bytes) {
        push(peer, item, bytes, SendListener.NONE);
    }

    /** What is not taken is asked for again by the peer. */
    private void push(int peer, Item item, ByteBuffer bytes, SendListener done) {
        FrameKey key = FrameItems.key(item, runTag, machine.generation(), machine.index());
        plane.send(peer(peer), key, bytes, bytes.position(), bytes.remaining(), done);
    }

    private void sendState(int peer, Item item) {
        if (stateSends >= STATE_TRANSFERS) {
            return;
        }
        int bucket = item.bucket();
        ByteBuffer weight = work.memory().weight(bucket);
        int bytes = weight.remaining();
        ByteBuffer copy = stateBuffers.take(STATE_PARTS * bytes);
        copy.put(0, weight, 0, bytes);
        copy.put(bytes, work.memory().moment(bucket), 0, bytes);
        copy.put(2 * bytes, work.memory().square(bucket), 0, bytes);
        stateSends++;
        FrameKey key = FrameItems.key(item, runTag, machine.generation(), machine.index());
        boolean[] ended = {false};
        Runnable end = () -> {
            if (!ended[0]) {
                ended[0] = true;
                stateSends--;
                stateBuffers.give(copy);
            }
        };
        var result = plane.send(peer(peer), key, copy, 0, copy.capacity(), (sent, outcome) -> end.run());
        if (result != SendResult.SENT) {
            end.run();
        }
    }

    @Override
    public void sendPrepared(int peer, Prepared prepared) {
        ByteBuffer bytes = FrameItems.frame(prepared).encode();
        push(peer, Item.prepared(prepared.step()), bytes);
    }

    @Override
    public void ask(int peer, List<Item> missing) {
        List<FrameKey> keys = missing.stream()
                .map(item -> FrameItems.key(item, runTag, machine.generation(), peer))
                .toList();
        ByteBuffer bytes = new MissingFrame(keys).encode();
        FrameKey key = FrameKey.missing(
                runTag, machine.generation(), machine.decided(), machine.index(), requests++ & Integer.MAX_VALUE);
        plane.send(peer(peer), key, bytes, bytes.position(), bytes.remaining(), SendListener.NONE);
    }

    @Override
    public void wantBlocks(long generation, long first, long last, LeafRange leaves) {
        blocks.want(first, last, leaves);
        for (long step = first; step <= last; step++) {
            boolean all = true;
            for (int leaf = leaves.from(); leaf < leaves.to(); leaf++) {
                if (blocks.has(step, leaf)) {
                    machine.onBlock(step, leaf, System.nanoTime());
                } else {
                    all = false;
                }
            }
            if (!all) {
                askFeed(generation, leaves, step);
            }
        }
    }

    private void askFeed(long generation, LeafRange leaves, long step) {
        ByteBuffer bytes = new CreditFrame(leaves, step, step + 1).encode();
        FrameKey key = FrameKey.credit(runTag, generation, step, machine.index(), requests++ & Integer.MAX_VALUE);
        plane.send(FEED, key, bytes, bytes.position(), bytes.remaining(), SendListener.NONE);
    }

    @Override
    public void report(StepNotice notice) {
        voice.say(new WorkerProtocol.Notified(setup.run(), self, notice));
    }

    // ---- from peers

    boolean concerns(FrameKey key) {
        return key.runTag() == runTag && key.generation() == machine.generation();
    }

    ByteBuffer destination(FrameKey key, int totalLength) {
        if (!concerns(key)) {
            return null;
        }
        if (key.kind() == FrameKind.BLOCK && key.step() == ValidationRun.STEP) {
            return validation == null ? null : validation.destination(key.leaf(), totalLength);
        }
        if (key.kind() == FrameKind.BLOCK) {
            return blocks.destination(key.step(), key.leaf(), totalLength);
        }
        if (key.kind() == FrameKind.MISSING || key.kind() == FrameKind.PREPARED) {
            return ByteBuffer.allocate(totalLength);
        }
        Item item = FrameItems.item(key);
        int buckets = work.memory().buckets().size();
        if (item == null || item.bucket() < 0 || item.bucket() >= buckets || !machine.claim(key.sender(), item)) {
            return null;
        }
        return memoryOf(item, totalLength);
    }

    /** Roots are read while they are added up, reduced buckets while they are applied; all else is copied as it comes. */
    boolean onRemote(FrameKey key, int totalLength, RemoteItem bytes, long nowNs) {
        boolean stays = key.kind() == FrameKind.GRADIENT || key.kind() == FrameKind.REDUCED;
        if (!stays || !concerns(key)) {
            return false;
        }
        Item item = FrameItems.item(key);
        BucketPlan buckets = work.memory().buckets();
        if (item.bucket() < 0
                || item.bucket() >= buckets.size()
                || totalLength != buckets.bucket(item.bucket()).length() * Float.BYTES
                || !machine.claim(key.sender(), item)) {
            return false;
        }
        if (item.kind() == ItemKind.GRADIENT) {
            work.roots().keepRemote(item.bucket(), item.node(), bytes);
        } else if (!work.reduced().keep(item.bucket(), bytes)) {
            return false;
        }
        machine.onItem(key.sender(), item, nowNs);
        return true;
    }

    private ByteBuffer memoryOf(Item item, int totalLength) {
        int b = item.bucket();
        int bytes = work.memory().buckets().bucket(b).length() * Float.BYTES;
        if (item.kind() == ItemKind.STATE) {
            return totalLength == STATE_PARTS * bytes ? stateDestination(item, totalLength) : null;
        }
        ByteBuffer memory =
                switch (item.kind()) {
                    case GRADIENT -> work.roots().arriving(b, item.node());
                    case REDUCED -> work.reduced().arriving(b);
                    case WEIGHTS -> work.memory().computeWeight(b);
                    case STATE, PREPARED -> null;
                };
        return memory != null && memory.remaining() == totalLength ? memory : null;
    }

    private ByteBuffer stateDestination(Item item, int totalLength) {
        arrivingState.keySet().removeIf(other -> other.step() < item.step());
        if (!arrivingState.containsKey(item) && arrivingState.size() >= STATE_TRANSFERS) {
            return null;
        }
        return arrivingState.computeIfAbsent(item, it -> stateBuffers.take(totalLength));
    }

    void complete(FrameKey key, ByteBuffer memory, long nowNs) {
        if (!concerns(key)) {
            return;
        }
        if (key.kind() != FrameKind.MISSING) {
            received++;
        }
        switch (key.kind()) {
            case BLOCK -> onBlock(key, nowNs);
            case PREPARED ->
                PreparedFrame.decode(memory)
                        .ifPresent(frame ->
                                machine.onPrepared(key.sender(), FrameItems.prepared(key.step(), frame), nowNs));
            case MISSING -> MissingFrame.decode(memory).ifPresent(frame -> onMissing(key.sender(), frame));
            case STATE -> {
                Item item = FrameItems.item(key);
                ByteBuffer state = arrivingState.remove(item);
                // the step may have been decided while it was on its way
                if (state != null && machine.claim(key.sender(), item)) {
                    placeState(item.bucket(), state);
                    stateBuffers.give(state);
                    machine.onItem(key.sender(), item, nowNs);
                }
            }
            case GRADIENT, REDUCED, WEIGHTS -> machine.onItem(key.sender(), FrameItems.item(key), nowNs);
            case CREDIT -> {}
        }
    }

    private void onBlock(FrameKey key, long nowNs) {
        if (key.step() == ValidationRun.STEP) {
            if (validation != null) {
                validation.complete(key.leaf());
            }
        } else if (blocks.complete(key.step(), key.leaf())) {
            machine.onBlock(key.step(), key.leaf(), nowNs);
        }
    }

    private void onMissing(int peer, MissingFrame frame) {
        List<Item> items = new ArrayList<>();
        for (FrameKey key : frame.items()) {
            Item item = FrameItems.item(key);
            if (item != null && concerns(key)) {
                items.add(item);
            }
        }
        machine.onAsked(peer, items);
    }

    private void placeState(int bucket, ByteBuffer all) {
        work.pins().replacing(bucket);
        int bytes = all.capacity() / STATE_PARTS;
        // the device may be computing with these very weights, which are there then
        boolean computing = machine.phase() == StepMachine.Phase.STEPPING;
        boolean narrowed = work.memory().narrowed(bucket);
        if (narrowed || !computing) {
            work.memory().weight(bucket).put(0, all, 0, bytes);
        }
        work.memory().moment(bucket).put(0, all, bytes, bytes);
        work.memory().square(bucket).put(0, all, 2 * bytes, bytes);
        if (narrowed && !computing) {
            Bfloat16.narrow(work.memory().weight(bucket), work.memory().computeWeight(bucket));
        }
    }
}
