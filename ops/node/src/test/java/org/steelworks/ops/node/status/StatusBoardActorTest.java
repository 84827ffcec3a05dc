package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.ops.admin.join.ClusterWatch;
import org.steelworks.ops.node.status.StatusChange.Subject;
import org.steelworks.ops.platform.health.ActorView;

class StatusBoardActorTest {
    @TempDir
    Path dir;

    private static final long START_MS = 1_700_000_000_000L;
    private static final Duration DEADLINE = Duration.ofSeconds(20);

    private ActorTestKit kit;
    private ActorRef<StatusBoard.Command> board;
    private ClusterStateSource source;

    @BeforeEach
    void start() {
        kit = ActorKits.create();
        board = kit.spawn(
                StatusBoard.create(Clock.fixed(Instant.ofEpochMilli(START_MS), ZoneOffset.UTC), "node-1", dir));
        source = StatusBoard.source(board, kit.system());
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private ClusterSnapshot snapshot() throws Exception {
        return source.snapshot().toCompletableFuture().get(20, TimeUnit.SECONDS);
    }

    private static WorkerView worker(String id, WorkerView.State state) {
        return new WorkerView(id, "node-1", 1, "cpu:0", null, state, 0, 0, 0, null, 5, 6, null);
    }

    private static JobView job(String id, JobState state) {
        return job(id, state, Reason.plain(""));
    }

    private static JobView job(String id, JobState state, Reason reason) {
        return new JobView(
                new JobId(id),
                id,
                "pretrain",
                state,
                reason,
                0,
                0,
                9,
                null,
                null,
                0,
                0,
                "/d",
                1,
                2,
                null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
    }

    @Test
    void shouldKeepTheLatestUpdatePerWorkerAndIgnoreDuplicates() throws Exception {
        board.tell(new StatusBoard.WorkerChanged(worker("node-1/w1", WorkerView.State.STARTING)));
        board.tell(new StatusBoard.WorkerChanged(worker("node-1/w0", WorkerView.State.IDLE)));
        board.tell(new StatusBoard.WorkerChanged(worker("node-1/w1", WorkerView.State.IDLE)));
        board.tell(new StatusBoard.WorkerChanged(worker("node-1/w1", WorkerView.State.IDLE)));

        ClusterSnapshot snapshot = snapshot();

        assertThat(snapshot.workers()).extracting(WorkerView::id).containsExactly("node-1/w0", "node-1/w1");
        assertThat(snapshot.workers()).extracting(WorkerView::state).containsOnly(WorkerView.State.IDLE);
        assertThat(snapshot.changeId()).isEqualTo(START_MS + 3);
        board.tell(new StatusBoard.WorkerRemoved("node-1/w0"));
        assertThat(snapshot().workers()).hasSize(1);
    }

    @Test
    void shouldRemoveWorkersAndActorsOfARemovedNode() throws Exception {
        ClusterView.Member control = new ClusterView.Member("pekko://a", "node-1", List.of("control"), "up", true);
        ClusterView.Member other = new ClusterView.Member("pekko://b", "node-2", List.of("data"), "up", true);
        board.tell(new StatusBoard.MembersChanged(new ClusterView(List.of(control, other))));
        board.tell(new StatusBoard.WorkerChanged(worker("node-1/w0", WorkerView.State.IDLE)));
        for (String node : List.of("node-1", "node-2")) {
            board.tell(new StatusBoard.ActorChanged(new ActorView(
                    "/user/a", "feeder", node, ActorView.State.RUNNING, 0, 0, 1, null, 0, 0, 0, null, 0)));
        }

        board.tell(new StatusBoard.MembersChanged(new ClusterView(List.of(control))));
        assertThat(snapshot().actors()).extracting(ActorView::node).containsExactly("node-1");
        assertThat(snapshot().workers()).hasSize(1);

        board.tell(new StatusBoard.MembersChanged(new ClusterView(List.of(other))));
        assertThat(snapshot().workers()).isEmpty();
    }

    private static StatusBoard.MembersChanged members(ClusterView.Member... others) {
        List<ClusterView.Member> all = new ArrayList<>(List.of(others));
        all.add(new ClusterView.Member("pekko://a", "node-1", List.of("control"), "up", true));
        return new StatusBoard.MembersChanged(new ClusterView(all));
    }

    private static List<String> lostNodeNames(ClusterStateSource state) throws Exception {
        return state.snapshot().toCompletableFuture().get(20, TimeUnit.SECONDS).alerts().stream()
                .filter(alert -> alert.kind() == Alert.Kind.NODE_LOST)
                .map(Alert::subject)
                .toList();
    }

    @Test
    void shouldPersistAndReplicateALostNodeAlertUntilDismissed(@TempDir Path otherDir) throws Exception {
        board.tell(members(new ClusterView.Member("pekko://b", "gpu-2", List.of("gpu"), "up", true)));
        board.tell(members(new ClusterView.Member("pekko://b", "gpu-2", List.of("gpu"), "down", false)));
        board.tell(members());
        assertThat(lostNodeNames(source)).containsExactly("gpu-2");
        await().atMost(DEADLINE)
                .until(() -> RosterFile.read(dir).stream().anyMatch(node -> node.state() == KnownNode.State.LOST));
        kit.stop(board);

        source = StatusBoard.source(kit.spawn(StatusBoard.create(Clock.systemUTC(), "node-1", dir)), kit.system());
        assertThat(lostNodeNames(source)).containsExactly("gpu-2");
        assertThat(snapshot().alerts().get(0).sinceMs()).isEqualTo(START_MS);
        ClusterStateSource other =
                StatusBoard.source(kit.spawn(StatusBoard.create(Clock.systemUTC(), "node-3", otherDir)), kit.system());
        await().atMost(DEADLINE).until(() -> lostNodeNames(other).equals(List.of("gpu-2")));

        assertThat(other.dismiss("gpu-2").toCompletableFuture().get(20, TimeUnit.SECONDS))
                .isTrue();
        await().atMost(DEADLINE).until(() -> lostNodeNames(source).isEmpty());
        await().atMost(DEADLINE).until(() -> RosterFile.read(dir).get(0).state() == KnownNode.State.RELEASED);
    }

    @Test
    void shouldTellTheRegistryForWhichMachinesARunWaits() {
        ClusterWatch watch = StatusBoard.watch(() -> board, kit::system);
        board.tell(new StatusBoard.JobChanged(job("pretrain-0001", JobState.RUNNING)));
        assertThat(watch.attendance()).contains(new ClusterWatch.Attendance(List.of(), false, Set.of()));

        Reason waits = ReasonCode.AWAITS_HOLDERS.of(120, "pod-a/w0, pod-a/w1, pod-c/w0", 7);
        board.tell(new StatusBoard.JobChanged(job("pretrain-0001", JobState.RUNNING, waits)));
        assertThat(watch.attendance()).contains(new ClusterWatch.Attendance(List.of(), true, Set.of("pod-a", "pod-c")));
    }

    @Test
    void shouldStartWithADamagedRosterFile(@TempDir Path damaged) throws Exception {
        for (String text : List.of("{\"nodes\": [{\"na", "{\"nodes\": [{\"name\": \"a\"}]}", "null", "")) {
            Files.writeString(damaged.resolve(RosterFile.FILE), text);
            assertThat(RosterFile.read(damaged)).isEmpty();
        }
    }

    @Test
    void shouldTakeMembershipAndGenerationOfWorkersFromTheirJob() throws Exception {
        long[] reportedGenerations = {2, 2, 2, 0, 6};
        for (int i = 0; i < reportedGenerations.length; i++) {
            board.tell(new StatusBoard.WorkerChanged(new WorkerView(
                    "gpu-" + i + "/w0",
                    "gpu-" + i,
                    1,
                    "cpu:0",
                    "j",
                    WorkerView.State.RUNNING,
                    30,
                    reportedGenerations[i],
                    0,
                    null,
                    5,
                    6,
                    null)));
        }
        board.tell(new StatusBoard.JobChanged(new JobView(
                new JobId("j"),
                "j",
                "pretrain",
                JobState.RUNNING,
                Reason.NONE,
                0,
                40,
                99,
                null,
                null,
                5,
                2,
                "/d",
                1,
                2,
                null,
                null,
                0,
                new JobView.Training(List.of("gpu-0/w0", "gpu-1/w0"), "cuda", 2, null),
                null,
                false,
                JobView.Results.NONE,
                null,
                null)));

        assertThat(snapshot().workers())
                .map(worker -> worker.state() + " " + worker.generation() + " " + worker.step() + " " + worker.device())
                .containsExactly(
                        "RUNNING 5 40 cuda:0",
                        "RUNNING 5 40 cuda:0",
                        "LOST 0 0 cpu:0",
                        "CATCHING_UP 0 0 cpu:0",
                        "CATCHING_UP 0 0 cpu:0");
    }

    @Test
    void shouldCallAWorkerRestartingWhileItsNodeAnswers() throws Exception {
        board.tell(new StatusBoard.WorkerChanged(worker("node-1/w0", WorkerView.State.LOST)));
        assertThat(snapshot().workers()).extracting(WorkerView::state).containsExactly(WorkerView.State.RESTARTING);

        board.tell(new StatusBoard.MembersChanged(new ClusterView(
                List.of(new ClusterView.Member("pekko://steel@127.0.0.1:1", "node-1", List.of("gpu"), "up", false)))));
        assertThat(snapshot().workers()).extracting(WorkerView::state).containsExactly(WorkerView.State.LOST);
    }

    @Test
    void shouldKeepAVerdictWhateverTheNumberOfRoutineEvents() throws Exception {
        for (long i = 0; i < 2_000; i++) {
            board.tell(new StatusBoard.RunHappened(
                    new RunEvent(i, "j", i == 0 ? "faulty" : "audited", 1L, null, i, Reason.NONE, null)));
        }

        assertThat(snapshot().events())
                .hasSize(501)
                .last()
                .extracting(RunEvent::type)
                .isEqualTo("faulty");
    }

    @Test
    void shouldRegisterForJobUpdatesFromTheScheduler() {
        TestProbe<org.apache.pekko.actor.typed.receptionist.Receptionist.Listing> listings =
                kit.createTestProbe(org.apache.pekko.actor.typed.receptionist.Receptionist.Listing.class);
        listings.awaitAssert(DEADLINE, () -> {
            kit.system()
                    .receptionist()
                    .tell(org.apache.pekko.actor.typed.receptionist.Receptionist.find(
                            JobScheduler.WATCHERS, listings.getRef()));
            var found = listings.receiveMessage(DEADLINE).getServiceInstances(JobScheduler.WATCHERS);
            assertThat(found).hasSize(1);
            found.iterator().next().tell(job("pretrain-0001", JobState.RUNNING));
            return found;
        });
        listings.awaitAssert(DEADLINE, () -> {
            try {
                assertThat(snapshot().jobs()).extracting(JobView::id).containsExactly(new JobId("pretrain-0001"));
            } catch (Exception e) {
                throw new AssertionError(e);
            }
            return null;
        });
    }

    @Test
    void shouldAlertOnAMissingSchedulerUntilOneReports() throws Exception {
        AtomicLong now = new AtomicLong(START_MS);
        Clock clock = new Clock() {
            @Override
            public ZoneId getZone() {
                return ZoneOffset.UTC;
            }

            @Override
            public Clock withZone(ZoneId zone) {
                return this;
            }

            @Override
            public Instant instant() {
                return Instant.ofEpochMilli(now.get());
            }
        };
        source = StatusBoard.source(kit.spawn(StatusBoard.create(clock, "node-1", dir)), kit.system());
        assertThat(snapshot().alerts()).isEmpty();
        SinkQueueWithCancel<StatusChange> queue = source.changes(START_MS).runWith(Sink.queue(), kit.system());

        now.addAndGet(15_000);

        assertThat(snapshot().alerts()).extracting(Alert::kind).containsExactly(Alert.Kind.NO_SCHEDULER);
        assertThat(next(queue).subject()).isEqualTo(Subject.ATTENTION);
        TestProbe<Receptionist.Listing> listings = kit.createTestProbe(Receptionist.Listing.class);
        listings.awaitAssert(DEADLINE, () -> {
            kit.system().receptionist().tell(Receptionist.find(JobScheduler.NOTICES, listings.getRef()));
            var found = listings.receiveMessage(DEADLINE).getServiceInstances(JobScheduler.NOTICES);
            assertThat(found).hasSize(2);
            found.forEach(board -> board.tell(new SchedulerNotice(
                    "pekko://a",
                    false,
                    Reason.plain("no room"),
                    START_MS,
                    DeviceReport.EMPTY,
                    SchedulerNotice.Journal.UNKNOWN,
                    null)));
            return found;
        });
        assertThat(next(queue).value())
                .asInstanceOf(InstanceOfAssertFactories.list(Alert.class))
                .extracting(Alert::kind)
                .containsExactly(Alert.Kind.SCHEDULER_REFUSES);
    }

    @Test
    void shouldReplayMissedChangesAndThenStreamNewOnes() throws Exception {
        board.tell(new StatusBoard.JobChanged(job("a", JobState.QUEUED)));
        board.tell(new StatusBoard.JobChanged(job("a", JobState.STARTING)));

        SinkQueueWithCancel<StatusChange> queue = source.changes(START_MS + 1).runWith(Sink.queue(), kit.system());
        assertThat(next(queue).value()).isEqualTo(job("a", JobState.STARTING));
        board.tell(new StatusBoard.JobChanged(job("a", JobState.RUNNING)));
        assertThat(next(queue).id()).isEqualTo(START_MS + 3);
    }

    private static StatusChange next(SinkQueueWithCancel<StatusChange> queue) throws Exception {
        return queue.pull().toCompletableFuture().get(20, TimeUnit.SECONDS).orElseThrow();
    }

    @Test
    void shouldResetSubscribersOfAnEarlierBoard() throws Exception {
        SinkQueueWithCancel<StatusChange> queue =
                source.changes(START_MS - 50_000).runWith(Sink.queue(), kit.system());

        assertThat(next(queue).subject()).isEqualTo(Subject.RESET);
    }

    @Test
    void shouldDropStalledSubscribersAndServeTheOthers() throws Exception {
        TestProbe<StatusChange> fast = kit.createTestProbe(StatusChange.class);
        board.tell(new StatusBoard.Subscribe(START_MS, fast.getRef()));
        SinkQueueWithCancel<StatusChange> slow = source.changes(START_MS).runWith(Sink.queue(1), kit.system());
        snapshot();

        for (int i = 0; i < 3_000; i++) {
            board.tell(new StatusBoard.RunHappened(new RunEvent(i, "a", "x", null, null, null, Reason.NONE, null)));
        }

        for (int i = 0; i < 3_000; i++) {
            assertThat(((RunEvent) fast.receiveMessage(DEADLINE).value()).timeMs())
                    .isEqualTo(i);
        }
        assertThatThrownBy(() -> {
                    while (true) {
                        next(slow);
                    }
                })
                .hasRootCauseInstanceOf(org.apache.pekko.stream.BufferOverflowException.class);
        assertThat(snapshot().events()).hasSize(500);
    }
}
