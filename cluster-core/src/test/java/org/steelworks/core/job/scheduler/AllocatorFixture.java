package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.TestJob.FENCE;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.BusyWorker;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.SlotCensus;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.Recipes;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunLauncher;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.schedule.Policy;

/**
 * An {@link Allocator} with its table, runs and slots, on the test's thread and without a journal. The runs only collect their
 * commands, and the test reports for them. Three jobs may run at once.
 */
@NullUnmarked
final class AllocatorFixture {
    /** The time after which the scheduler stops waiting for lost workers. */
    static final long SETTLING_MS = 10_000;

    /** A run on CPUs with six leaves. */
    static final String ON_CPUS = Recipes.TRAINING.replace("global_batch: 8", "global_batch: 12");

    static final String ON_GPUS = ON_CPUS.replace("steps: 20", "steps: 20, device: cuda");

    /** An evaluation that can use two GPUs. */
    static final String GPU_EVALUATION =
            Recipes.EVALUATION.replace("[piqa]", "[piqa], device: cuda") + "cluster: {workers: {max: 2}}\n";

    static final DeviceKind CPU = new DeviceKind(Map.of("cpu.vendor", "AuthenticAMD"));
    static final DeviceKind A100 = DeviceKind.ofGpu("A100", 108);
    static final DeviceKind H100 = DeviceKind.ofGpu("H100", 132);

    private static final Config ACTOR_CONFIG = ConfigFactory.load();

    /** Never reads a recipe, so that no run begins. */
    private static final RunLauncher LAUNCHER = new RunLauncher() {
        @Override
        public Behavior<RunCommand> launch(RunRequest request) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Executor recipeThreads() {
            return read -> {};
        }
    };

    /** Only an actor may start and stop its children. */
    private record InActor(Runnable action) implements JobScheduler.Internal {}

    final JobTable table = new JobTable();
    final Clock clock;
    final JobSettings settings;
    final Allocator allocator;
    ActiveRuns runs;
    long nowMs = 1_000_000;

    private final List<TestInbox<SlotProtocol.ToSlot>> inboxes = new ArrayList<>();
    private final JobWatch watch = new JobWatch();
    private final List<ActorRef<SlotProtocol.ToSlot>> slots = new ArrayList<>();
    private final SlotCensus<ActorRef<SlotProtocol.ToSlot>> census = new SlotCensus<>(slot -> {}, this::onCounted);
    private final BehaviorTestKit<JobScheduler.Command> scheduler;

    AllocatorFixture() {
        this(Policy.SHARE, true, Path.of("/jobs"));
    }

    /** @param joinable see {@link RunLauncher#isJoinable} */
    AllocatorFixture(Policy policy, boolean joinable, Path jobsDir) {
        InstantSource time = () -> Instant.ofEpochMilli(nowMs);
        clock = time.withZone(ZoneOffset.UTC);
        settings = new JobSettings(null, jobsDir, false, policy, 9, 3, 0, null);
        scheduler = BehaviorTestKit.create(
                Behaviors.setup(context -> {
                    runs = new ActiveRuns(
                            context, Recipes.READER, LAUNCHER, new JobPlaces(LAUNCHER, false, Clock.systemUTC()));
                    return Behaviors.receiveMessage(message -> {
                        ((InActor) message).action().run();
                        return Behaviors.same();
                    });
                }),
                "scheduler",
                ACTOR_CONFIG);
        allocator = new Allocator(settings, runs, census, watch, joinable, clock);
    }

    // ---- the cluster

    /** Replaces the cluster's slots. Their workers are named {@code node/w0}, {@code node/w1} and so on. */
    void setSlots(DeviceKind... kinds) {
        while (slots.size() < kinds.length) {
            inboxes.add(TestInbox.create("slot" + slots.size()));
            slots.add(inboxes.get(slots.size()).getRef());
        }
        Set<ActorRef<SlotProtocol.ToSlot>> present = Set.copyOf(slots.subList(0, kinds.length));
        census.onInService(present);
        census.onSlots(present);
        for (int i = 0; i < kinds.length; i++) {
            census.onInspected(slots.get(i), new DeviceRecord.Present(worker(i), "", null), kinds[i]);
        }
    }

    /** Lets a slot report the jobs for which its GPU lacks the memory. */
    void setBusy(int slot, JobId... jobs) {
        census.onBusy(
                slots.get(slot),
                Stream.of(jobs)
                        .map(job ->
                                new BusyWorker(worker(slot), census.kindOf(worker(slot)), job, Reason.plain("full")))
                        .toList());
    }

    /** Returns the messages that a slot has received since the last call. */
    List<SlotProtocol.ToSlot> messagesTo(int slot) {
        return inboxes.get(slot).getAllReceived();
    }

    void setCpus(int count) {
        setSlots(IntStream.range(0, count).mapToObj(i -> CPU).toArray(DeviceKind[]::new));
    }

    private void onCounted(Map<DeviceKind, Integer> counts) {
        allocator.onCounted(new JobScheduler.WorkersCounted(counts));
    }

    private static String worker(int slot) {
        return "node/w" + slot;
    }

    /** Returns the pool with these slots, as a run receives it. */
    RunCommand.Pool pool(DeviceKind kind, int limit, int... numbers) {
        return new RunCommand.Pool(
                kind, IntStream.of(numbers).boxed().collect(Collectors.toMap(slots::get, i -> i)), limit);
    }

    // ---- the scheduler

    /** Decides once, and journals nothing. */
    List<JobEvent> decide() {
        return allocator.decide(table);
    }

    /** Journals the decisions and launches runs until nothing changes. Returns the events. */
    List<JobEvent> reconcile() {
        List<JobEvent> all = new ArrayList<>();
        for (int round = 0; ; round++) {
            assertThat(round).as("rounds until the grants are stable").isLessThan(10);
            table.active().stream()
                    .filter(job -> runs.find(job.id()) == null)
                    .forEach(job -> scheduler.run(new InActor(() -> runs.launch(table, job, false, 0, 0))));
            List<JobEvent> events = decide();
            if (events.isEmpty()) {
                return all;
            }
            events.forEach(table::apply);
            all.addAll(events);
        }
    }

    /** Submits a job and reconciles. Discards the commands to the job's run. */
    JobId start(TestJob submission) {
        JobId job = submission.submitTo(table);
        reconcile();
        commandsTo(job);
        return job;
    }

    /** Removes a job's run, as its end or a failover does. */
    void removeRun(JobId job) {
        scheduler.run(new InActor(() -> runs.remove(job)));
    }

    /** The reason in the job list, without the shortage that {@link JobRequests} adds. */
    Reason reasonOf(JobId job) {
        return watch.view(table.find(job), null, Trust.UNKNOWN, runs.find(job), Reason.NONE, null)
                .cause();
    }

    // ---- the runs

    /** Returns the commands that a run has received since the last call. */
    List<RunCommand> commandsTo(JobId job) {
        return scheduler.childTestKit(runs.find(job).actor()).selfInbox().getAllReceived();
    }

    void report(JobId job, RunUpdate update) {
        runs.find(job).applyUpdate(update);
    }

    /** Lets a run report a generation on these slots. */
    void regroup(JobId job, int... members) {
        List<String> workers =
                IntStream.of(members).mapToObj(AllocatorFixture::worker).toList();
        report(job, new RunUpdate.Regrouped(1, workers, "cpu"));
    }

    /** Journals the fingerprint and the first step of a run. */
    void trainOn(JobId job, DeviceKind kind) {
        table.apply(new JobEvent.KindFound(FENCE, nowMs, job.value(), kind));
        table.apply(new JobEvent.Running(FENCE, nowMs, job.value(), 7, 1, 0));
    }

    // ---- the events of this moment

    JobEvent launched(JobId job, int attempt, int workers) {
        return new JobEvent.Launched(FENCE, nowMs, job.value(), attempt, workers);
    }

    JobEvent kindChosen(JobId job, DeviceKind kind) {
        return new JobEvent.KindChosen(FENCE, nowMs, job.value(), kind);
    }

    JobEvent widened(JobId job, int workers) {
        return new JobEvent.Widened(FENCE, nowMs, job.value(), workers);
    }

    JobEvent narrowed(JobId job, int workers) {
        return new JobEvent.Narrowed(FENCE, nowMs, job.value(), workers);
    }

    JobEvent placed(JobId job) {
        return new JobEvent.Placed(FENCE, nowMs, job.value());
    }

    /** Journals that a job has stopped, and removes its run. */
    void stop(JobId job) {
        table.apply(new JobEvent.Stopped(FENCE, nowMs, job.value(), 7));
        removeRun(job);
    }

    void resume(JobId job, boolean newChapter) {
        table.apply(new JobEvent.Resumed(FENCE, nowMs, job.value(), newChapter));
    }
}
