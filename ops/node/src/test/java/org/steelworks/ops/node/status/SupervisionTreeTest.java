package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.health.ActorView;

class SupervisionTreeTest {
    private static final long MINUTE = 60_000;
    private static final String SLOT = "/user/workers/worker-0";

    private final HealthHistory history = new HealthHistory(100);
    private final Map<String, ActorView> actors = new LinkedHashMap<>();
    private WorkerView worker;
    private boolean reachable = true;
    private long now = 1_000_000 * MINUTE;

    private void actor(String path, String role, String job, ActorView.State state, long mailbox, long handlingMs) {
        boolean fails = state == ActorView.State.FAILED;
        ActorView view = new ActorView(
                path, role, "a", state, mailbox, 0, now, fails ? "no ore" : null, 0, 1, 0, job, handlingMs);
        history.onActor(actors.put(path, view), view, now);
    }

    private void actor(String path, String role, String job) {
        actor(path, role, job, ActorView.State.RUNNING, 0, 0);
    }

    private void worker(WorkerView.State state, String job, int restarts, String failure) {
        WorkerView before = worker;
        worker = new WorkerView(
                "a/w0",
                "a",
                1,
                "cpu:0",
                job,
                state,
                0,
                0,
                restarts,
                failure == null ? null : Reason.plain(failure),
                now,
                now,
                null);
        history.onWorker(before, WorkerRule.displayView(worker, null, reachable), now);
    }

    private ClusterSnapshot snapshot() {
        List<ClusterView.Member> members =
                List.of(new ClusterView.Member("address", "a", List.of("gpu"), "up", reachable));
        List<WorkerView> workers = Stream.ofNullable(worker)
                .map(view -> WorkerRule.displayView(view, null, reachable))
                .toList();
        history.sample(HealthRule.ofMachines(members, List.of()), actors.values(), workers, now);
        return new ClusterSnapshot(
                        now,
                        0,
                        members,
                        workers,
                        List.of(),
                        List.copyOf(actors.values()),
                        List.of(),
                        List.of(),
                        Map.of(),
                        List.of(),
                        List.of())
                .withAlerts(now, List.of(), ControlPlane.UNKNOWN, history.current());
    }

    private Branch machine() {
        return SupervisionTree.of(snapshot()).get(0);
    }

    private Branch find(String role) {
        return machine()
                .all()
                .filter(branch -> branch.role().equals(role))
                .findFirst()
                .orElseThrow();
    }

    private static String outline(Branch branch) {
        return branch.role()
                + (branch.children().isEmpty()
                        ? ""
                        : branch.children().stream()
                                .map(SupervisionTreeTest::outline)
                                .toList());
    }

    @Test
    void shouldNestActorsAsTheyAreSupervisedAndHideThoseThatEnded() {
        actor("/system/s", "job scheduler", null);
        actor("/system/s/$a", "job run", "j");
        actor("/system/s/$a/run/coordinator", "run coordinator", "j");
        actor("/system/s/$ab", "job run", "k", ActorView.State.STOPPED, 0, 0);
        actor("/user/workers", "worker supervisor", null);
        actor(SLOT, "worker slot", null);
        worker(WorkerView.State.RUNNING, "j", 0, null);

        assertThat(outline(machine()))
                .isEqualTo("machine[job scheduler[job run[run coordinator]], worker supervisor[worker slot]]");
        assertThat(find("worker slot").job()).isEqualTo("j");
        assertThat(machine().hasTrouble(now)).isFalse();
    }

    @Test
    void shouldTellAnIdleActorFromAStuckOneAndFromALongCopy() {
        actor("/user/idle", "feed host", null);
        now += MINUTE;
        actor("/user/stuck", "unit host", null, ActorView.State.BUSY, 3, 45_000);
        actor("/user/copy", HealthRule.CHECKPOINT_COPIER, null, ActorView.State.BUSY, 450, 45_000);

        assertThat(machine().children())
                .map(branch -> branch.role() + " " + branch.health().condition())
                .containsExactly("unit host STUCK", "checkpoint copier BUSY", "feed host IDLE");
        assertThat(find("unit host").health().sinceMs()).isEqualTo(now - 45_000);
    }

    @Test
    void shouldKeepTheCauseAndTheJobOfARestartForAnHour() {
        worker(WorkerView.State.RUNNING, "j", 0, null);
        long killedMs = now += MINUTE;
        worker(WorkerView.State.LOST, null, 0, "killed");
        worker(WorkerView.State.STARTING, null, 1, "killed");
        worker(WorkerView.State.RUNNING, "k", 1, "killed");
        now += MINUTE;

        Health health = find("worker slot").health();
        assertThat(health.failures()).isOne();
        assertThat(health.recent()).containsExactly(new Health.Failure(killedMs, Reason.plain("killed"), List.of("j")));
        assertThat(health.strip().cells(now).subList(56, 60))
                .map(cell -> cell == null ? null : cell.condition())
                .containsExactly(null, Condition.WORKING, Condition.RESTARTING, Condition.WORKING);
        assertThat(machine().hasTrouble(now)).isTrue();

        now += 59 * MINUTE;
        assertThat(machine().hasTrouble(now)).isFalse();
        assertThat(find("worker slot").health().strip().cells(now))
                .noneMatch(cell -> cell != null && cell.condition().isProblem());
    }

    @Test
    void shouldContinueTheHistoryOfAFailedActorInItsReplacement() {
        actor("/system/s/$a", "job run", "j");
        actor("/system/s/$a", "job run", "j", ActorView.State.FAILED, 0, 0);
        assertThat(find("job run").health().condition()).isEqualTo(Condition.FAILED);

        actor("/system/s/$b", "job run", "j");
        assertThat(outline(machine())).isEqualTo("machine[job run]");
        assertThat(find("job run").health().condition()).isEqualTo(Condition.WORKING);
        assertThat(find("job run").health().recent())
                .map(failure -> failure.cause().english())
                .containsExactly("no ore");
    }

    @Test
    void shouldRememberTheJobsOfAMachineThatStoppedAnswering() {
        actor("/user/feed-host/$a", "feed", "j");
        snapshot();
        reachable = false;
        long silentMs = now += MINUTE;
        snapshot();
        now += MINUTE;

        assertThat(machine().all())
                .allMatch(branch -> branch.health().condition() == Condition.UNREACHABLE
                        && branch.health().sinceMs() == silentMs);
        actors.clear();
        assertThat(snapshot().jobsOfLastFailure("a")).containsExactly("j");
    }

    @Test
    void shouldBoundItsMemory() {
        IntStream.range(0, 500).forEach(i -> actor("/user/" + i, "feed", "j" + i));
        IntStream.range(0, 50).forEach(i -> {
            worker(WorkerView.State.RUNNING, "j", i, null);
            worker(WorkerView.State.LOST, "j", i, "killed");
        });
        assertThat(history.current()).hasSize(100);
        assertThat(history.current().get("a/w0").recent()).hasSize(Health.MAX_RECENT);

        actors.clear();
        worker = null;
        now += 60 * MINUTE;
        assertThat(snapshot().health()).containsOnlyKeys("a");
    }
}
