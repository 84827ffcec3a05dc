import com.typesafe.config.ConfigFactory;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.run.RunAssignment;
import org.steelworks.core.run.RunCoordinator;
import org.steelworks.core.run.RunFeed;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.RunStorage;
import org.steelworks.core.run.machine.AuditRecord;

/**
 * Runs the real coordinator with stand-ins for workers, on machines of 8, and prints figures for full_size.py. The
 * stand-ins send the messages of real workers at the real rates, and compute nothing. One of them then freezes.
 * Arguments: a folder with config.json, and the number of workers.
 */
final class CoordinatorLoad {
    private static final RunId RUN = new RunId("load");
    private static final int PER_MACHINE = 8;
    private static final int LEAVES_PER_WORKER = 4;
    private static final long STEP_NS = 1_000_000_000L;
    private static final int WARM_UP_STEPS = 12;
    private static final int MEASURED_STEPS = 12;
    private static final Duration HEARTBEAT = Duration.ofMillis(250);
    private static final int HEARTBEATS_PER_OFFER = 8;
    /** How long a stand-in takes to become ready, like a worker that copies weights. */
    private static final long CATCH_UP_NS = 3_000_000_000L;

    private static final String SETTINGS =
            """
            pekko.actor.provider = local
            pekko.persistence.journal.plugin = pekko.persistence.journal.inmem
            pekko.persistence.snapshot-store.plugin = pekko.persistence.no-snapshot-store
            coordinator {
              type = PinnedDispatcher
              executor = thread-pool-executor
              thread-pool-executor.allow-core-timeout = off
            }
            """;
    private static final String RECIPE =
            """
            kind: pretrain
            model: {config: config.json}
            data: {train: [{path: shards}], sequence_length: 2048}
            train: {steps: 9000, micro_batch: 1, global_batch: %d}
            cluster: {replicas: 2, workers: {min: %d, max: %<d}}
            """;

    private final AtomicLong plansSent = new AtomicLong();
    private volatile long step;
    private volatile long readyGeneration;
    private volatile long plannedGeneration;
    private volatile Member frozen;
    private volatile boolean expelled;

    public static void main(String[] arguments) throws Exception {
        ActorSystem system = ActorSystem.create(
                "steel", ConfigFactory.parseString(SETTINGS).withFallback(ConfigFactory.load()));
        try {
            new CoordinatorLoad()
                    .measure(system, Path.of(arguments[0]), Integer.parseInt(arguments[1]));
        } finally {
            system.terminate();
        }
    }

    private void measure(ActorSystem system, Path folder, int workers) throws Exception {
        String config = Files.readString(folder.resolve("config.json"));
        var spec = new RecipeReader(path -> ModelConfigReader.read(config, "config.json"))
                .read(
                        RECIPE.formatted(LEAVES_PER_WORKER * workers, workers),
                        "recipe.yaml",
                        folder,
                        Overrides.none())
                .training();
        for (int i = 0; i < workers; i++) {
            Adapter.spawn(system, new StandIn(member(i)).behavior(), "slot-" + i);
        }
        Adapter.spawn(
                system,
                RunCoordinator.create(
                        RunAssignment.of(RUN, spec, "/checkpoints", 10, due -> false, 0, workers, 1),
                        withAnswers(RunStorage.class),
                        withAnswers(RunFeed.class),
                        Adapter.toTyped(system).ignoreRef(),
                        Clock.systemUTC()),
                "coordinator",
                DispatcherSelector.fromConfig("coordinator"));
        await(() -> plannedGeneration > 0);
        double startSeconds = coordinatorSeconds();
        await(() -> readyGeneration > 0);
        train(WARM_UP_STEPS);
        double plansPerWorker = (double) plansSent.get() / workers;

        double before = coordinatorSeconds();
        long startNs = System.nanoTime();
        train(MEASURED_STEPS);
        double cores = (coordinatorSeconds() - before) / ((System.nanoTime() - startNs) / 1e9);

        long generation = plannedGeneration;
        frozen = member(workers / 2);
        startNs = System.nanoTime();
        while (!expelled) {
            before = coordinatorSeconds();
            Thread.sleep(20);
        }
        double frozenSeconds = (System.nanoTime() - startNs) / 1e9;
        await(() -> plannedGeneration > generation);
        System.out.printf(
                "{\"cores\": %s, \"start_seconds\": %s, \"planning_seconds\": %s, \"plans_per_worker\": %s,"
                        + " \"frozen_worker_seconds\": %s}%n",
                cores, startSeconds, coordinatorSeconds() - before, plansPerWorker, frozenSeconds);
    }

    private static Member member(int index) {
        return new Member(new WorkerId("gpu-%03d".formatted(index / PER_MACHINE), index % PER_MACHINE), 1);
    }

    private void train(int steps) throws InterruptedException {
        for (int i = 0; i < steps; i++) {
            Thread.sleep(STEP_NS / 1_000_000);
            step++;
        }
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(5);
        }
    }

    /** The CPU time of the coordinator's thread. */
    private static double coordinatorSeconds() {
        var threads = ManagementFactory.getThreadMXBean();
        return Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
                .filter(thread -> thread != null && thread.getThreadName().startsWith("steel-coordinator"))
                .mapToDouble(thread -> threads.getThreadCpuTime(thread.getThreadId()) / 1e9)
                .sum();
    }

    /** A storage or feed that answers at once and keeps nothing. */
    private static <T> T withAnswers(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> switch (method.getName()) {
                    case "open" ->
                        CompletableFuture.completedFuture(new RunStorage.History(
                                0, 0, DataPlace.NONE, false, Chapter.first(null), false, null, AuditRecord.EMPTY));
                    case "findBase" ->
                        CompletableFuture.completedFuture(new RunStorage.FoundBase(Base.initial(), Reason.NONE));
                    case "record" -> CompletableFuture.completedFuture(recorded((List<?>) arguments[0]));
                    case "close" -> new CompletableFuture<>();
                    case "endpoint" -> new Endpoint("feed", 1, "");
                    case "placementReason" -> Reason.NONE;
                    default -> null;
                }));
    }

    private static RunStorage.Outcome recorded(List<?> steps) {
        long last = ((StableStep) steps.get(steps.size() - 1)).step();
        return new RunStorage.Durable(new RunProgress(last, 1, 1, 1, 1, 1, 1, null));
    }

    private static Decision decision(long step) {
        Digest128 digest = new Digest128(step, step);
        return new Decision(step, true, step, 1, 1, 1, 1e-3, digest, digest, null, null, List.of());
    }

    /** A slot and its worker process. */
    private final class StandIn {
        private final Member member;
        private ActorRef<SlotProtocol.ToSlot> self;
        private ActorRef<SlotProtocol.FromSlot> coordinator;
        private GenerationPlan plan;
        private long planNs;
        private boolean ready;
        private long decided;
        private long beats;

        StandIn(Member member) {
            this.member = member;
        }

        Behavior<Object> behavior() {
            return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
                self = context.getSelf().narrow();
                context.getSystem().receptionist().tell(Receptionist.register(SlotProtocol.KEY, self));
                timers.startTimerAtFixedRate(HEARTBEAT, HEARTBEAT);
                return Behaviors.receiveMessage(message -> {
                    if (message instanceof SlotProtocol.ExpelIfSilent) {
                        expelled = true;
                    } else if (!member.equals(frozen)) {
                        receive(message);
                    }
                    return Behaviors.same();
                });
            }));
        }

        private void receive(Object message) {
            if (message instanceof SlotProtocol.Claim claim) {
                coordinator = claim.coordinator();
                coordinator.tell(new SlotProtocol.Claimed(member.worker(), "", self));
                offer();
            } else if (message instanceof SlotProtocol.Deliver deliver) {
                deliver(deliver.message());
            } else if (message instanceof Duration && coordinator != null) {
                beat();
            }
        }

        private void deliver(WorkerProtocol.ToWorker message) {
            if (message instanceof WorkerProtocol.Stop stop) {
                send(new WorkerProtocol.Stopped(RUN, member, stop.number(), stopReport()));
            } else if (message instanceof WorkerProtocol.Enter enter) {
                plansSent.incrementAndGet();
                if (enter.plan().generation().number() > generation()) {
                    plan = enter.plan();
                    planNs = System.nanoTime();
                    ready = false;
                    plannedGeneration = generation();
                }
                coordinator.tell(new SlotProtocol.PlanReceived(member, generation()));
            }
        }

        private StopReport stopReport() {
            if (plan == null) {
                return StopReport.empty();
            }
            BitSet held = plan.generation().heldBy(plan.generation().indexOf(member));
            long in = generation();
            return new StopReport(decided, decided, in, decided, in, held, held, in, decision(decided), List.of());
        }

        private void beat() {
            beats++;
            Progress progress = new Progress(Activity.COMPUTING, beats, beats, 0);
            report(new StepNotice.Heartbeat(generation(), progress, -1, List.of()));
            if (beats % HEARTBEATS_PER_OFFER == 0) {
                offer();
            }
            if (plan != null && !ready && System.nanoTime() - planNs >= CATCH_UP_NS) {
                ready = true;
                readyGeneration = generation();
                report(new StepNotice.Ready(generation()));
            }
            while (ready && decided < step) {
                decide();
            }
        }

        private void decide() {
            decided++;
            if (member.equals(plan.generation().members().get(0)) && decided > 1) {
                report(new StepNotice.Stable(
                        generation(), decided, List.of(new StableStep(decision(decided - 1), STEP_NS, 0))));
            }
            if (decided % 4 == 0) {
                int leaves = 4 * LEAVES_PER_WORKER;
                LeafEffort effort = new LeafEffort(4 * STEP_NS, leaves, leaves, leaves, leaves, leaves);
                report(new StepNotice.Computed(generation(), decided, 4, 4 * STEP_NS, 0, effort, List.of()));
            }
        }

        private long generation() {
            return plan == null ? 0 : plan.generation().number();
        }

        private void offer() {
            WorkerId worker = member.worker();
            Endpoint endpoint = new Endpoint(worker.node(), 1 + worker.slot(), worker.node() + ":7711");
            Fingerprint fingerprint = new Fingerprint(Map.of("device", "stand-in"));
            send(new WorkerProtocol.Offered(
                    RUN, member, fingerprint, endpoint, generation(), 1, WorkerMemory.UNKNOWN, Reason.NONE));
        }

        private void report(StepNotice notice) {
            send(new WorkerProtocol.Notified(RUN, member, notice));
        }

        private void send(WorkerProtocol.FromWorker message) {
            coordinator.tell(new SlotProtocol.Heard(self, message));
        }
    }
}
