package org.steelworks.gpu.worker;

import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.AuditSettings;
import org.steelworks.core.run.machine.CoordinatorMachine;
import org.steelworks.core.run.machine.CoordinatorPort;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.RunPlanSettings;
import org.steelworks.gpu.fixture.InMemoryWeights;
import org.steelworks.gpu.state.SnapshotSink;
import org.steelworks.gpu.state.StateSource;

/**
 * A test harness that trains in one JVM with real worker engines, Aeron and libtorch. The coordinator runs on the test
 * thread.
 */
final class LocalRun implements CoordinatorPort, AutoCloseable {
    /** The coordinator's clock runs this much slower, so that a busy machine triggers none of its timeouts. */
    private static final int CLOCK_DIVISOR = 30;
    /** Workers get tokens this far beyond the recorded step, so they cannot outrun the faults that a test injects. */
    private static final int STEPS_AHEAD = 3;

    private static final Map<String, String> AERON_TIMEOUTS =
            Map.of("steel.aeron.client-timeout", "2m", "steel.aeron.driver-timeout", "2m");

    private final int corruptSlot;
    private final boolean network;
    private final boolean overlapsUpdates;
    private final int workersPerMachine;
    private final RunSetup setup;
    private final AeronSettings aeron;
    private final Path folder;
    /** By machine. */
    private final Map<String, MediaDriverOwner> drivers = new HashMap<>();

    private final TokenFeed feed;
    private final CoordinatorMachine machine;
    private final LinkedBlockingQueue<Runnable> coordinatorTasks = new LinkedBlockingQueue<>();
    private final Map<Member, WorkerEngine> engines = new HashMap<>();
    private final Map<Member, Endpoint> endpoints = new HashMap<>();
    private final Map<Integer, byte[]> savedBuckets = new HashMap<>();
    private final Set<Member> idle = ConcurrentHashMap.newKeySet();
    private int nextStreamId = 1;
    /** The decisions that the ledger would contain. */
    final List<Decision> decisions = new ArrayList<>();

    final List<String> events = new ArrayList<>();
    /** The state that the run starts from. This harness loads the initial weights even if it is a checkpoint. */
    Base initialBase = Base.initial();
    /** The number of buckets that workers have loaded from the starting state. */
    final AtomicInteger bucketLoadCount = new AtomicInteger();

    /** If set, this worker gets Leave when it next decides a step, and so before that step's update ends. */
    private final AtomicReference<WorkerEngine> leavesAtDecision = new AtomicReference<>();

    /** Called by every worker, on its own threads. */
    volatile Consumer<FaultPoint> faults = point -> {};

    private boolean ended;
    private String failure;
    private final AtomicReference<String> fatalError = new AtomicReference<>();

    LocalRun(RunSetup setup, int workers, int replicas) throws IOException {
        this(setup, workers, replicas, true);
    }

    /** @param sharedMemory whether gradients are read from shared memory instead of being sent */
    LocalRun(RunSetup setup, int workers, int replicas, boolean sharedMemory) throws IOException {
        this(setup, workers, replicas, sharedMemory, -1);
    }

    /** @param corruptSlot the slot of a worker whose loaded weights get one flipped bit, or -1 for none */
    LocalRun(RunSetup setup, int workers, int replicas, boolean sharedMemory, int corruptSlot) throws IOException {
        this(setup, workers, replicas, corruptSlot, Map.of("steel.aeron.share-memory", sharedMemory), false, 2, false);
    }

    /** Creates a run whose simulated machines communicate over loopback sockets. */
    static LocalRun overNetwork(
            RunSetup setup, int workers, int replicas, int workersPerMachine, Map<String, ?> settings)
            throws IOException {
        return new LocalRun(setup, workers, replicas, -1, settings, true, workersPerMachine, false);
    }

    /** Creates a run with two workers per machine, whose updates overlap the next forward pass on any device. */
    static LocalRun withOverlappedUpdates(RunSetup setup, int workers, int replicas) throws IOException {
        return new LocalRun(setup, workers, replicas, -1, Map.of(), true, 2, true);
    }

    private LocalRun(
            RunSetup setup,
            int workers,
            int replicas,
            int corruptSlot,
            Map<String, ?> settings,
            boolean network,
            int workersPerMachine,
            boolean overlapsUpdates)
            throws IOException {
        this.overlapsUpdates = overlapsUpdates;
        this.corruptSlot = corruptSlot;
        this.network = network;
        this.workersPerMachine = workersPerMachine;
        this.setup = setup;
        this.aeron = AeronSettings.from(ConfigFactory.parseMap(settings)
                .withFallback(ConfigFactory.parseMap(AERON_TIMEOUTS))
                .withFallback(ConfigFactory.load()));
        this.folder = Files.createTempDirectory("steel-run");

        this.feed = new TokenFeed(aeron, driverFolder(0), inbox(0), setup);
        BucketPlan buckets = BucketPlan.of(
                ParameterTable.of(setup.model()), setup.train().optimizer().name());
        long last = setup.train().steps();
        this.machine = new CoordinatorMachine(
                new RunPlanSettings(
                        setup.train().leaves(),
                        buckets.lengths(),
                        buckets.units(),
                        workers,
                        workers,
                        replicas,
                        last,
                        RunPlanSettings.WEIGHTS_DIGEST_EVERY,
                        false,
                        step -> step == last,
                        0,
                        parts -> Digest128.combine(Arrays.asList(parts)),
                        // An audit would find the flipped bit before the comparison of replicas does.
                        corruptSlot >= 0 ? AuditSettings.OFF : new AuditSettings(3, false, true),
                        null),
                this,
                0,
                0);
        for (int slot = 0; slot < workers; slot++) {
            launch(slot, 1);
        }
    }

    private static long coordinatorNs() {
        return System.nanoTime() / CLOCK_DIVISOR;
    }

    private WorkerId id(int slot) {
        return new WorkerId("test-" + slot / workersPerMachine, slot);
    }

    private Path driverFolder(int slot) {
        return drivers.computeIfAbsent(network ? id(slot).node() : "test", machineName -> {
                    MediaDriverOwner driver = MediaDriverOwner.start(aeron, machineName, 64 << 20);
                    if (network) {
                        driver.startRouter("127.0.0.1:0");
                    }
                    return driver;
                })
                .driverFolder();
    }

    private Endpoint inbox(int slot) {
        return network
                ? new Endpoint(id(slot).node(), nextStreamId++, "127.0.0.1:0")
                : new Endpoint("test", nextStreamId++, "");
    }

    /** Adds a worker, and waits until it has opened the run. */
    void start(int slot, long incarnation) {
        launch(slot, incarnation);
        awaitIdle(slot, incarnation);
    }

    private void launch(int slot, long incarnation) {
        Member member = new Member(id(slot), incarnation);
        WorkerSettings settings = new WorkerSettings(member.worker(), incarnation, inbox(slot), 1);
        WorkerEngine engine = new WorkerEngine(
                settings,
                aeron,
                driverFolder(slot),
                new InMemoryDependencies(slot == corruptSlot),
                message -> {
                    leaveIfDeciding(message);
                    recordIfIdle(member, message);
                    coordinatorTasks.add(() -> onMessage(member, message));
                },
                error -> {
                    fatalError.set(String.valueOf(error));
                    coordinatorTasks.add(() -> failure = String.valueOf(error));
                });
        engines.put(member, engine);
        engine.onMessage(new WorkerProtocol.EnterRun(setup, member));
    }

    /** Simulates a killed process: closes its engine and reports the exit to the coordinator. */
    void kill(int slot, long incarnation) {
        killSilently(slot, incarnation);
        machine.onExited(new Member(id(slot), incarnation), Reason.plain("killed by the test"), coordinatorNs());
    }

    /** Closes an engine without notifying the coordinator. */
    void killSilently(int slot, long incarnation) {
        engines.remove(new Member(id(slot), incarnation)).close();
    }

    /** Waits for a new heartbeat in which the worker reports that it has nothing to compute. */
    void awaitIdle(int slot, long incarnation) {
        Member member = new Member(id(slot), incarnation);
        idle.remove(member);
        await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofMinutes(1)).until(() -> idle.contains(member));
    }

    /** Makes a worker repeat its offer, as it does every two seconds, and leaves that offer unread. */
    void queueOffer(int slot, long incarnation) {
        Member member = new Member(id(slot), incarnation);
        send(member, new WorkerProtocol.EnterRun(setup, member));
        awaitIdle(slot, incarnation);
    }

    /** Makes the only worker leave during an update and open the run again. Returns its fatal error, or null. */
    String leaveDuringAnUpdate() {
        leavesAtDecision.set(engine(new Member(id(0), 1)));
        feed.allowThrough(Long.MAX_VALUE);
        await().atMost(Duration.ofMinutes(1)).until(() -> leavesAtDecision.get() == null);
        queueOffer(0, 1);
        return fatalError.get();
    }

    private void leaveIfDeciding(WorkerProtocol.FromWorker message) {
        WorkerEngine leaving = leavesAtDecision.get();
        if (leaving != null
                && message instanceof WorkerProtocol.Notified notified
                && notified.notice() instanceof StepNotice.Stable stable
                && stable.decided() > decisions.size() + STEPS_AHEAD + 1) {
            leaving.onMessage(new WorkerProtocol.Leave(setup.run(), "the test ends the job"));
            leavesAtDecision.set(null);
        }
    }

    private void recordIfIdle(Member member, WorkerProtocol.FromWorker message) {
        if (message instanceof WorkerProtocol.Notified notified
                && notified.notice() instanceof StepNotice.Heartbeat heartbeat
                && !heartbeat.progress().activity().onDevice()) {
            idle.add(member);
        }
    }

    /** Drives the coordinator until {@code step} is recorded, or the run has ended. */
    void runUntil(long step) throws InterruptedException {
        long deadlineNs = System.nanoTime() + Duration.ofMinutes(2).toNanos();
        while (!ended && decisions.size() < step && machine.verdicts().pendingRollback() == null) {
            feed.allowThrough((long) decisions.size() + STEPS_AHEAD);
            Runnable input = coordinatorTasks.poll(10, TimeUnit.MILLISECONDS);
            if (input != null) {
                input.run();
            }
            machine.onTick(coordinatorNs());
            if (failure != null || System.nanoTime() > deadlineNs) {
                throw new AssertionError("step " + step + " was not recorded: " + failure + ", " + machine.phase()
                        + ", " + decisions.size() + " steps, events " + events);
            }
        }
    }

    /**
     * Returns the reason for a pending rollback, or an empty string. The harness stops driving the run once a rollback
     * is pending.
     */
    String pendingRollbackReason() {
        return machine.verdicts().pendingRollback() == null
                ? ""
                : machine.verdicts().pendingRollback().reason().english();
    }

    void runToEnd() throws InterruptedException {
        runUntil(Long.MAX_VALUE);
    }

    /** Digest of the last checkpoint: weights and both moments of every bucket. */
    Digest128 stateDigest() {
        List<Digest128> parts = new ArrayList<>();
        for (int bucket = 0; bucket < savedBuckets.size(); bucket++) {
            parts.add(Digest128.of(ByteBuffer.wrap(savedBuckets.get(bucket))));
        }
        return Digest128.combine(parts);
    }

    private void onMessage(Member member, WorkerProtocol.FromWorker message) {
        if (!engines.containsKey(member)) {
            // A node also drops the messages of a process that has exited. A late offer would register it again.
            return;
        }
        long nowNs = coordinatorNs();
        if (message instanceof WorkerProtocol.Offered offered) {
            endpoints.put(member, offered.endpoint());
            machine.onRegistered(member, offered.inGeneration(), nowNs);
        } else if (message instanceof WorkerProtocol.Stopped stopped) {
            machine.changes().onStopReport(member, stopped.number(), stopped.report(), nowNs);
        } else if (message instanceof WorkerProtocol.Notified notified) {
            machine.onNotice(member, notified.notice(), nowNs);
        } else if (message instanceof WorkerProtocol.PartReport part) {
            machine.saves().onPart(part, nowNs);
        } else if (message instanceof WorkerProtocol.Refused refused) {
            failure = refused.reason().english();
        }
    }

    int buckets() {
        return BucketPlan.of(
                        ParameterTable.of(setup.model()),
                        setup.train().optimizer().name())
                .size();
    }

    private WorkerEngine engine(Member member) {
        return engines.get(member);
    }

    private void send(Member member, WorkerProtocol.ToWorker message) {
        WorkerEngine engine = engine(member);
        if (engine != null) {
            engine.onMessage(message);
        }
    }

    @Override
    public void stop(Member member, long number) {
        send(member, new WorkerProtocol.Stop(setup.run(), number));
    }

    @Override
    public void sendPlan(Member member, GenerationPlan plan) {
        List<Endpoint> memberEndpoints =
                plan.generation().members().stream().map(endpoints::get).toList();
        send(member, new WorkerProtocol.Enter(setup.run(), plan, memberEndpoints, feed.endpoint()));
    }

    @Override
    public void acknowledge(Member member, long step) {
        send(member, new WorkerProtocol.Recorded(setup.run(), step));
    }

    @Override
    public void part(WorkerProtocol.PartReport part, boolean timed) {
        if (part instanceof WorkerProtocol.SaveFailed failed) {
            coordinatorTasks.add(
                    () -> machine.saves().onFailed(failed.step(), Reason.plain(failed.reason()), coordinatorNs()));
        } else if (savedBuckets.size() == buckets()) {
            coordinatorTasks.add(() -> machine.onPublished(part.step(), coordinatorNs()));
        }
    }

    @Override
    public void abandonSave(long step) {}

    @Override
    public void save(Member member, long generation, long step) {
        send(member, new WorkerProtocol.Save(setup.run(), generation, step));
    }

    @Override
    public boolean isLocal(Member member) {
        return false;
    }

    @Override
    public void onFinding(WorkerId worker, Reason reason) {}

    @Override
    public void onCleanAudit(long step) {}

    @Override
    public void confirm(long step) {}

    @Override
    public void recordValidation(long step, double loss) {
        throw new IllegalStateException("nobody stops a validation here");
    }

    @Override
    public void release(Member member, String reason) {
        send(member, new WorkerProtocol.Leave(setup.run(), reason));
    }

    @Override
    public void excludeFaulty(Member member, Reason reason) {
        expel(member, reason);
    }

    @Override
    public void expelIfSilent(Member member, Reason reason) {
        expel(member, reason);
    }

    @Override
    public void expel(Member member, Reason reason) {
        failure = member + " was expelled: " + reason;
    }

    @Override
    public void journal(GenerationPlan plan) {
        List<Member> members = plan.generation().members();
        feed.serve(
                setup.run().tag(),
                plan.generation().number(),
                members.stream().map(m -> new PeerId(m.toString())).toList(),
                members.stream().map(endpoints::get).toList());
        coordinatorTasks.add(
                () -> machine.changes().onJournaled(plan.generation().number(), coordinatorNs()));
    }

    @Override
    public void persistDataChangePoint(DataPlace place) {
        throw new IllegalStateException("nobody changes data here");
    }

    @Override
    public void storeAudits(AuditRecord record) {}

    @Override
    public void findBase() {
        coordinatorTasks.add(
                () -> machine.changes().onBaseFound(initialBase, Reason.plain("the beginning"), coordinatorNs()));
    }

    @Override
    public void record(List<StableStep> newSteps) {
        newSteps.forEach(step -> decisions.add(step.decision()));
        coordinatorTasks.add(() -> machine.onRecorded(decisions.size(), coordinatorNs()));
    }

    @Override
    public void publishEvent(RunNotice notice) {
        events.add(notice.type() + " " + notice.reason());
    }

    @Override
    public void ended(long step, boolean completed) {
        ended = true;
    }

    @Override
    public void failed(Reason reason) {
        failure = reason.english();
    }

    @Override
    public void close() throws Exception {
        engines.values().forEach(WorkerEngine::close);
        feed.close();
        drivers.values().forEach(MediaDriverOwner::close);
        Files.delete(folder);
    }

    /** Worker dependencies that initialize weights from the seed and write snapshots to memory. */
    private final class InMemoryDependencies implements WorkerDependencies {
        private final boolean flipBit;

        private InMemoryDependencies(boolean flipBit) {
            this.flipBit = flipBit;
        }

        @Override
        public boolean overlapsUpdates(RunSetup runSetup) {
            return overlapsUpdates || WorkerDependencies.super.overlapsUpdates(runSetup);
        }

        @Override
        public void onFaultPoint(FaultPoint point) {
            faults.accept(point);
        }

        @Override
        public RewardFunction rewardFunction(RunSetup setup) {
            return new TestSamples.OddTokenReward();
        }

        @Override
        public StateSource source(RunSetup runSetup) {
            if (runSetup.model().hasLora() || runSetup.train().distill().isPresent()) {
                return InMemoryWeights.of(runSetup);
            }
            ParameterTable table = ParameterTable.of(runSetup.model());
            return (base, bucket, weights, firstMoment, secondMoment) -> {
                bucketLoadCount.incrementAndGet();
                for (Parameter parameter : table.parameters()) {
                    long from = Math.max(parameter.offset(), bucket.offset());
                    long to = Math.min(parameter.offset() + parameter.length(), bucket.offset() + bucket.length());
                    if (parameter.vector() == bucket.vector() && from < to) {
                        FloatBuffer range =
                                weights.asFloatBuffer().slice((int) (from - bucket.offset()), (int) (to - from));
                        ParameterInit.fill(parameter, runSetup.train().seed(), from - parameter.offset(), range);
                    }
                }
                if (flipBit && bucket.ordinal() == 0) {
                    // flip a high mantissa bit, since updates could erase a lower one
                    weights.put(2, (byte) (weights.get(2) ^ 0x40));
                }
            };
        }

        @Override
        public SnapshotSink sink(RunSetup runSetup, String member) {
            return (step, buckets, bucketSource) -> {
                for (Bucket bucket : buckets) {
                    bucketSource.withBucket(bucket, (weights, firstMoment, secondMoment) -> {
                        ByteBuffer all = ByteBuffer.allocate(3 * weights.remaining());
                        all.put(weights).put(firstMoment).put(secondMoment);
                        coordinatorTasks.add(() -> savedBuckets.put(bucket.ordinal(), all.array()));
                    });
                }
                return new SnapshotSink.Part(member, 0, List.of());
            };
        }
    }
}
