import com.typesafe.config.ConfigFactory;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.agrona.concurrent.SystemNanoClock;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.ChunkSink;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneContext;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.LinkFaults;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.core.aeron.SendListener;
import org.steelworks.core.bucket.UpdateUnits;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.frame.MissingFrame;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.HolderPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.step.Item;
import org.steelworks.core.step.StepMachine;
import org.steelworks.core.step.StepPort;
import org.steelworks.core.step.StepSpec;

/**
 * Lets a machine of 8 workers join two others on loopback, and prints figures for full_size.py. The bucket placement,
 * the step machines and the network are real. The workers have no model, and the run ends as soon as all have its
 * weights. Argument: the number of buckets.
 */
final class JoiningMachine {
    private static final int PER_MACHINE = 8;
    private static final int MACHINES = 3;
    private static final int REPLICAS = 2;
    private static final int BUCKET_BYTES = 256 << 10;
    private static final long RUN = 1;
    private static final long TIMEOUT_NS = 600_000_000_000L;
    private static final AeronSettings SETTINGS = AeronSettings.from(ConfigFactory.parseString(
                    "steel.aeron { ipc-term = 1 MiB, tcp-threads = 1, client-timeout = 10m, driver-timeout = 10m }")
            .withFallback(ConfigFactory.load()));

    private final int buckets;
    private final List<MediaDriverOwner> drivers = new ArrayList<>();
    private final List<Worker> workers = new ArrayList<>();
    private List<BitSet> held = List.of();

    private JoiningMachine(int buckets) {
        this.buckets = buckets;
    }

    public static void main(String[] arguments) throws InterruptedException {
        JoiningMachine cluster = new JoiningMachine(Integer.parseInt(arguments[0]));
        try {
            cluster.measure();
        } finally {
            cluster.workers.forEach(worker -> worker.plane.close());
            cluster.drivers.forEach(MediaDriverOwner::close);
        }
    }

    private void measure() throws InterruptedException {
        for (int machine = 0; machine < MACHINES; machine++) {
            drivers.add(MediaDriverOwner.start(SETTINGS, "machine-" + machine, 0));
            drivers.get(machine).startRouter("127.0.0.1:0");
            for (int slot = 0; slot < PER_MACHINE; slot++) {
                workers.add(new Worker(new WorkerId("machine-" + machine, slot), drivers.get(machine)));
            }
        }
        workers.forEach(Worker::connect);
        form(1, MACHINES - 1, Base.initial());
        List<Worker> senders = workers.subList(0, (MACHINES - 1) * PER_MACHINE);
        // Links to a joining worker open ahead of its plan.
        List<PeerId> joiners = IntStream.range(senders.size(), workers.size())
                .mapToObj(Worker::peer)
                .toList();
        senders.forEach(worker -> worker.plane.openBulk(Set.copyOf(joiners)));
        await(senders, worker -> joiners.stream().allMatch(worker.plane::usesTcp));
        long before = bytesSent(senders);
        form(2, MACHINES, new Base(0, 0, Base.Source.MEMBERS, ""));
        await(workers, worker -> worker.peers().stream().allMatch(peer -> worker.plane.queued(peer) == 0));
        long received = bytesSent(senders) - before;
        System.out.printf(
                "{\"received_bytes\": %d, \"copies\": %s}%n", received, received / (double) buckets / BUCKET_BYTES);
    }

    /** Counts duplicates and frame headers too. */
    private static long bytesSent(List<Worker> senders) {
        return senders.stream()
                .map(worker -> worker.plane.counters())
                .mapToLong(counters -> counters.get(Counter.TCP_BYTES_OUT) + counters.get(Counter.BYTES_OUT))
                .sum();
    }

    private void form(long number, int machines, Base base) throws InterruptedException {
        List<Worker> members = workers.subList(0, machines * PER_MACHINE);
        List<BitSet> before = new ArrayList<>(held);
        while (before.size() < members.size()) {
            before.add(new BitSet());
        }
        int[] elements = new int[buckets];
        Arrays.fill(elements, BUCKET_BYTES / Short.BYTES);
        Generation generation = new Generation(
                number,
                members.stream().map(worker -> worker.member).toList(),
                IntStream.range(0, members.size()).mapToObj(this::leaves).toList(),
                HolderPlan.of(elements, Machines.even(machines, members.size()), REPLICAS, before, before)
                        .holders());
        held = IntStream.range(0, members.size()).mapToObj(generation::heldBy).toList();
        int[] sources = GenerationPlan.sources(base, generation, before);
        GenerationPlan plan =
                new GenerationPlan(generation, base, null, 0, sources, 0, false, -1, 0, null, 0, null, "", 0, null);
        members.forEach(worker -> worker.plane.accept(RUN, number));
        members.forEach(worker -> worker.machine.onPlan(plan, System.nanoTime()));
        await(members, worker -> worker.machine.phase() == StepMachine.Phase.FINISHING);
    }

    private LeafRange leaves(int member) {
        return new LeafRange(member, member + 1);
    }

    private void await(List<Worker> members, Predicate<Worker> condition) throws InterruptedException {
        long startNs = System.nanoTime();
        while (!members.stream().allMatch(condition)) {
            if (System.nanoTime() - startNs > TIMEOUT_NS) {
                throw new IllegalStateException("the weights did not arrive within 10 minutes: use a smaller --scale");
            }
            if (workers.stream().mapToInt(Worker::doWork).sum() == 0) {
                Thread.sleep(1);
            }
        }
    }

    /** Of its step machine's effects, it performs only those that move weights. It sends zeros, and keeps nothing. */
    private final class Worker implements ChunkSink, InvocationHandler {
        private final Member member;
        private final DataPlane plane;
        private final StepMachine machine;
        private final Queue<Runnable> loads = new ArrayDeque<>();
        private final ByteBuffer outgoing = ByteBuffer.allocateDirect(BUCKET_BYTES);
        private int requests;

        Worker(WorkerId id, MediaDriverOwner driver) {
            member = new Member(id, 1);
            plane = DataPlane.openForWorker(new DataPlaneContext(
                    SETTINGS,
                    driver.driverFolder(),
                    new Endpoint(id.node(), 1 + id.slot(), "127.0.0.1:0"),
                    this,
                    LinkFaults.NONE,
                    SystemNanoClock.INSTANCE,
                    SETTINGS.idleStrategy()));
            StepSpec spec = new StepSpec(
                    MACHINES * PER_MACHINE,
                    new UpdateUnits(buckets, new BitSet()),
                    false,
                    1,
                    step -> 1,
                    1,
                    step -> false,
                    step -> false,
                    0,
                    digests -> null,
                    decision -> Optional.empty());
            Object port =
                    Proxy.newProxyInstance(StepPort.class.getClassLoader(), new Class<?>[] {StepPort.class}, this);
            machine = new StepMachine(member, spec, (StepPort) port);
        }

        private List<PeerId> peers() {
            return IntStream.range(0, workers.size()).mapToObj(Worker::peer).toList();
        }

        private static PeerId peer(int index) {
            return new PeerId("member " + index);
        }

        void connect() {
            for (int index = 0; index < workers.size(); index++) {
                if (workers.get(index) != this) {
                    plane.connect(peer(index), workers.get(index).plane.endpoint());
                }
            }
        }

        /** Polls before it ticks, like a real worker. */
        int doWork() {
            while (!loads.isEmpty()) {
                loads.remove().run();
            }
            long nowNs = System.nanoTime();
            long parts = plane.counters().get(Counter.PARTS_IN);
            int workCount = plane.doWork();
            if (plane.counters().get(Counter.PARTS_IN) > parts) {
                machine.onArriving(nowNs);
            }
            machine.onTick(nowNs);
            return workCount;
        }

        @Override
        @SuppressWarnings("unchecked")
        public Object invoke(Object proxy, Method effect, Object[] arguments) {
            switch (effect.getName()) {
                case "load" -> {
                    load((List<Integer>) arguments[2], true);
                    load((List<Integer>) arguments[3], false);
                }
                case "send" ->
                    plane.send(
                            peer((int) arguments[0]),
                            key((Item) arguments[1]),
                            outgoing,
                            0,
                            BUCKET_BYTES,
                            SendListener.NONE);
                case "requestItems" -> request((List<Integer>) arguments[0], (List<Item>) arguments[1]);
                default -> {}
            }
            return switch (effect.getName()) {
                case "progress" -> Progress.NONE;
                case "overlapsUpdates" -> false;
                default -> null;
            };
        }

        private void load(List<Integer> ordinals, boolean withState) {
            ordinals.forEach(bucket -> loads.add(() -> machine.onLoaded(bucket, withState, System.nanoTime())));
        }

        private FrameKey key(Item weights) {
            return FrameKey.weights(RUN, machine.generation(), weights.step(), machine.index(), weights.bucket());
        }

        private static Item item(FrameKey key) {
            return Item.weights(key.step(), key.bucket());
        }

        private void request(List<Integer> owners, List<Item> items) {
            plane.sendToAll(
                    owners.stream().map(Worker::peer).toList(),
                    FrameKey.missing(RUN, machine.generation(), 0, machine.index(), requests++),
                    new MissingFrame(items.stream().map(this::key).toList()).encode());
        }

        @Override
        public ByteBuffer destination(FrameKey key, int totalLength) {
            if (key.kind() == FrameKind.MISSING) {
                return ByteBuffer.allocate(totalLength);
            }
            return machine.claim(key.sender(), item(key)) ? ByteBuffer.allocate(totalLength) : null;
        }

        @Override
        public void onComplete(FrameKey key, ByteBuffer bytes) {
            if (key.kind() == FrameKind.MISSING) {
                List<FrameKey> keys = MissingFrame.decode(bytes).orElseThrow().items();
                machine.onResendRequest(
                        key.sender(), keys.stream().map(Worker::item).toList());
            } else {
                machine.onItem(key.sender(), item(key), System.nanoTime());
            }
        }
    }
}
