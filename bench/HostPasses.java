import com.typesafe.config.ConfigFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.agrona.concurrent.SystemNanoClock;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.ChunkSink;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneContext;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.LinkFaults;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.core.aeron.SendListener;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.frame.CreditFrame;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.HolderPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.tensor.HostTraffic;
import org.steelworks.core.tensor.HostTraffic.Pass;
import org.steelworks.gpu.state.SnapshotSink;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.worker.WorkerDependencies;
import org.steelworks.gpu.worker.WorkerEngine;
import org.steelworks.gpu.worker.WorkerSettings;

/**
 * Runs the workers of one machine in this process, and counts their host memory traffic in their second step. Each
 * pass is proportional to its bucket's length, so a small model gives the bytes per element of any model.
 */
final class HostPasses implements HostTraffic.Observer, WorkerDependencies, ChunkSink {
    private static final int COUNTED_STEP = 2;
    private static final String MACHINE = "count";

    private final RunSetup setup;
    private final ParameterTable table;
    private final BucketPlan buckets;
    private final Map<Pass, Map<VectorKind, Long>> bytes = new EnumMap<>(Pass.class);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private DataPlane feed;
    private int step = 1;
    private boolean updating;

    private HostPasses(RunSetup setup) {
        this.setup = setup;
        this.table = ParameterTable.of(setup.model());
        this.buckets = BucketPlan.of(table, setup.train().optimizer().name());
    }

    /** Returns the bytes that all workers together read and write, for each element of each kind of vector. */
    static Map<Pass, Map<VectorKind, Double>> bytesPerElement(RunSetup setup, int workers, int replicas)
            throws Exception {
        HostPasses passes = new HostPasses(setup);
        HostTraffic.observe(passes);
        passes.train(workers, Math.min(workers, replicas));
        Map<Pass, Map<VectorKind, Double>> result = new EnumMap<>(Pass.class);
        passes.bytes.forEach((pass, byKind) ->
                byKind.forEach((kind, total) -> result.computeIfAbsent(pass, absent -> new EnumMap<>(VectorKind.class))
                        .put(kind, (double) total / passes.elements(kind))));
        return result;
    }

    private long elements(VectorKind kind) {
        return table.vectors().stream()
                .filter(vector -> vector.kind() == kind)
                .mapToLong(FlatVector::length)
                .sum();
    }

    /** A sum needs the gradients of all workers, so it follows every update and weight copy of the step before. */
    @Override
    public synchronized void onPass(Pass pass, int bucket, long count) {
        boolean ofGradients = pass == Pass.SUM || pass == Pass.GRADIENT_COPY;
        if (pass == Pass.SUM && updating) {
            updating = false;
            step++;
        }
        updating |= pass == Pass.UPDATE;
        if (step > COUNTED_STEP) {
            ended.complete(null);
        } else if (step + (ofGradients && updating ? 1 : 0) == COUNTED_STEP) {
            VectorKind kind =
                    table.vectors().get(buckets.bucket(bucket).vector()).kind();
            bytes.computeIfAbsent(pass, absent -> new EnumMap<>(VectorKind.class))
                    .merge(kind, count, Long::sum);
        }
    }

    private void train(int workers, int replicas) throws Exception {
        AeronSettings aeron =
                AeronSettings.from(ConfigFactory.parseString("steel.aeron {client-timeout = 5m, driver-timeout = 5m}")
                        .withFallback(ConfigFactory.load()));
        List<Member> members = IntStream.range(0, workers)
                .mapToObj(slot -> new Member(new WorkerId(MACHINE, slot), 1))
                .toList();
        List<WorkerEngine> engines = new ArrayList<>();
        try (MediaDriverOwner driver = MediaDriverOwner.start(aeron, MACHINE, 64 << 20)) {
            try {
                List<Endpoint> endpoints = new ArrayList<>();
                for (Member member : members) {
                    endpoints.add(open(member, aeron, driver, engines));
                }
                feed = DataPlane.open(new DataPlaneContext(
                        aeron,
                        driver.driverFolder(),
                        new Endpoint(MACHINE, members.size() + 1, ""),
                        this,
                        LinkFaults.NONE,
                        SystemNanoClock.INSTANCE,
                        aeron.idleStrategy()));
                feed.accept(setup.run().tag(), 1);
                IntStream.range(0, members.size()).forEach(rank -> feed.connect(peer(rank), endpoints.get(rank)));
                var enter = new WorkerProtocol.Enter(setup.run(), plan(members, replicas), endpoints, feed.endpoint());
                engines.forEach(engine -> engine.onMessage(enter));
                for (var idle = aeron.idleStrategy(); !ended.isDone(); ) {
                    idle.idle(feed.doWork());
                }
                feed.close();
                ended.get();
            } finally {
                engines.forEach(WorkerEngine::close);
            }
        }
    }

    /** Starts a worker, and returns its endpoint once it has opened the run. */
    private Endpoint open(Member member, AeronSettings aeron, MediaDriverOwner driver, List<WorkerEngine> engines)
            throws Exception {
        CompletableFuture<Endpoint> offered = new CompletableFuture<>();
        WorkerEngine engine = new WorkerEngine(
                new WorkerSettings(member.worker(), 1, new Endpoint(MACHINE, engines.size() + 1, ""), 1),
                aeron,
                driver.driverFolder(),
                this,
                message -> {
                    if (message instanceof WorkerProtocol.Offered offer) {
                        offered.complete(offer.endpoint());
                    } else if (message instanceof WorkerProtocol.Refused refused) {
                        ended.completeExceptionally(
                                new IllegalStateException(refused.reason().english()));
                    }
                },
                ended::completeExceptionally);
        engines.add(engine);
        engine.onMessage(new WorkerProtocol.EnterRun(setup, member));
        return (Endpoint) CompletableFuture.anyOf(offered, ended).get();
    }

    private GenerationPlan plan(List<Member> members, int replicas) {
        Machines machines = Machines.of(members);
        List<BitSet> none = Collections.nCopies(members.size(), new BitSet());
        Generation generation = new Generation(
                1,
                members,
                RankPlan.of(setup.train().leaves(), machines).ranges(),
                HolderPlan.ofUnits(buckets.units(), buckets.lengths(), machines, replicas, none, none)
                        .holders());
        int[] sources = GenerationPlan.sources(Base.initial(), generation, none);
        long lastStep = COUNTED_STEP + 1;
        return new GenerationPlan(
                generation, Base.initial(), null, 0, sources, lastStep, false, -1, 0, null, 0, null, "", 0, null);
    }

    private static PeerId peer(int rank) {
        return new PeerId("worker-" + rank);
    }

    @Override
    public ByteBuffer destination(FrameKey key, int totalLength) {
        return ByteBuffer.allocate(totalLength);
    }

    /** Answers a worker's request for tokens. */
    @Override
    public void onComplete(FrameKey key, ByteBuffer memory) {
        CreditFrame credit = CreditFrame.decode(memory).orElseThrow();
        ByteBuffer tokens = ByteBuffer.allocate(setup.train().leafSequences() * setup.sampleLength() * Integer.BYTES);
        for (int leaf = credit.leaves().from(); leaf < credit.leaves().to(); leaf++) {
            FrameKey block = FrameKey.block(key.runTag(), key.generation(), credit.firstStep(), FrameKey.NONE, leaf);
            feed.send(peer(key.sender()), block, tokens, 0, tokens.capacity(), SendListener.NONE);
        }
    }

    /** The stand-in reads no weights, so they stay zero. */
    @Override
    public StateSource source(RunSetup run) {
        return (base, bucket, weights, firstMoment, secondMoment) -> {};
    }

    @Override
    public RewardFunction rewardFunction(RunSetup run) {
        return null;
    }

    @Override
    public SnapshotSink sink(RunSetup run, String member) {
        return (savedStep, saved, state) -> new SnapshotSink.Part(member, 0, List.of());
    }
}
