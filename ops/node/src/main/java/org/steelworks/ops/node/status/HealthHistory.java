package org.steelworks.ops.node.status;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.io.LruMap;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.health.ActorView;

/**
 * Keeps the {@link Health} of each machine, actor and worker for an hour, in bounded memory. The keys are the names of
 * machines, the ids of workers, and {@link HealthRule#historyKey}. Confined to the board's thread.
 */
final class HealthHistory {
    private final Map<String, Health> entries;

    /** Null if the entries have changed since it was made. */
    private @Nullable Map<String, Health> copy;

    HealthHistory(int capacity) {
        entries = new LruMap<>(capacity);
    }

    Map<String, Health> current() {
        if (copy == null) {
            copy = Map.copyOf(entries);
        }
        return copy;
    }

    void onActor(@Nullable ActorView before, ActorView actor, long nowMs) {
        boolean isNew = before == null || before.state().ended();
        if (failures(actor) > (isNew ? 0 : failures(before)) && actor.lastFailure() != null) {
            long atMs = isNew && failures(actor) == actor.restarts() ? 0 : nowMs;
            List<String> jobs = Stream.ofNullable(actor.job()).toList();
            fail(HealthRule.historyKey(actor), new Health.Failure(atMs, Reason.plain(actor.lastFailure()), jobs));
        }
        if (actor.state() != ActorView.State.STOPPED) {
            observe(actor, nowMs);
        }
    }

    private static int failures(ActorView actor) {
        boolean failing = actor.state() == ActorView.State.RESTARTING || actor.state() == ActorView.State.FAILED;
        return actor.restarts() + (failing ? 1 : 0);
    }

    /**
     * A worker also restarts without a failure, to load another build of libtorch.
     *
     * @param before the node's previous report
     * @param worker as {@link WorkerRule} displays it
     */
    void onWorker(@Nullable WorkerView before, WorkerView worker, long nowMs) {
        boolean down = worker.state() == WorkerView.State.RESTARTING || worker.state() == WorkerView.State.STOPPED;
        boolean wasDown = before != null
                && (before.state() == WorkerView.State.LOST || before.state() == WorkerView.State.STOPPED);
        if (worker.lastFailure() != null && (before == null || (down && !wasDown))) {
            String job = before == null || before.job() == null ? worker.job() : before.job();
            List<String> jobs = Stream.ofNullable(down ? job : null).toList();
            fail(
                    worker.id(),
                    new Health.Failure(down ? nowMs : 0, worker.lastFailure().summary(), jobs));
        }
        observe(worker, nowMs);
    }

    /** Observes everything, because time alone changes conditions and fills the strips. */
    void sample(Map<String, Condition> machines, Collection<ActorView> actors, List<WorkerView> workers, long nowMs) {
        machines.forEach((node, condition) -> {
            if (condition == Condition.UNREACHABLE && get(node).condition() != condition) {
                fail(node, new Health.Failure(nowMs, Reason.NONE, jobsOn(node, actors, workers)));
            }
            put(node, get(node).observed(condition, nowMs, 0, nowMs));
        });
        for (ActorView actor : actors) {
            // The last report of an unreachable machine says nothing about the present.
            if (!actor.state().ended() && machines.get(actor.node()) != Condition.UNREACHABLE) {
                observe(actor, nowMs);
            }
        }
        workers.forEach(worker -> observe(worker, nowMs));
        if (entries.values().removeIf(health -> health.strip().isOver(nowMs))) {
            copy = null;
        }
    }

    private static List<String> jobsOn(String node, Collection<ActorView> actors, List<WorkerView> workers) {
        return Stream.concat(
                        actors.stream()
                                .filter(actor -> actor.node().equals(node)
                                        && !actor.state().ended())
                                .map(ActorView::job),
                        workers.stream()
                                .filter(worker -> worker.node().equals(node))
                                .map(WorkerView::job))
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    private void observe(ActorView actor, long nowMs) {
        String key = HealthRule.historyKey(actor);
        put(key, get(key).observed(HealthRule.of(actor, nowMs), nowMs - actor.delayMs(), actor.mailbox(), nowMs));
    }

    private void observe(WorkerView worker, long nowMs) {
        put(worker.id(), get(worker.id()).observed(HealthRule.of(worker), nowMs, 0, nowMs));
    }

    private void fail(String key, Health.Failure failure) {
        put(key, get(key).failed(failure));
    }

    private Health get(String key) {
        return entries.getOrDefault(key, Health.UNKNOWN);
    }

    private void put(String key, Health health) {
        if (!health.equals(entries.put(key, health))) {
            copy = null;
        }
    }
}
