package org.steelworks.ops.node.status;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.ops.node.process.WorkerSupervisor;
import org.steelworks.ops.platform.health.ActorView;

/**
 * Arranges each machine's actors and worker slots as they are supervised. The dashboard, the API and Prometheus all show
 * this tree. It leaves out the actors that have ended normally, and the failed ones that were replaced.
 */
public final class SupervisionTree {
    private final ClusterSnapshot snapshot;
    private final String node;
    private final Condition machine;
    private final Map<String, List<ActorView>> childrenByPath = new HashMap<>();

    /** The workers that have no branch yet, by id. */
    private final Map<String, WorkerView> workers = new LinkedHashMap<>();

    private SupervisionTree(ClusterSnapshot snapshot, String node, Condition machine) {
        this.snapshot = snapshot;
        this.node = node;
        this.machine = machine;
    }

    /** Returns the machines by name. Among siblings, those with trouble come first. */
    public static List<Branch> of(ClusterSnapshot snapshot) {
        Map<String, List<ActorView>> actors = shown(snapshot.actors()).collect(Collectors.groupingBy(ActorView::node));
        Map<String, List<WorkerView>> workers =
                snapshot.workers().stream().collect(Collectors.groupingBy(WorkerView::node));
        Map<String, Condition> machines = new TreeMap<>(HealthRule.ofMachines(snapshot.members(), snapshot.missing()));
        Stream.concat(actors.keySet().stream(), workers.keySet().stream())
                .forEach(node -> machines.putIfAbsent(node, Condition.WORKING));
        return troubleFirst(
                machines.entrySet().stream()
                        .map(machine -> new SupervisionTree(snapshot, machine.getKey(), machine.getValue())
                                .machine(
                                        actors.getOrDefault(machine.getKey(), List.of()),
                                        workers.getOrDefault(machine.getKey(), List.of()))),
                snapshot);
    }

    private static Stream<ActorView> shown(List<ActorView> actors) {
        Map<String, Long> newestMs = new HashMap<>();
        actors.forEach(actor -> newestMs.merge(
                HealthRule.historyKey(actor), actor.state().ended() ? actor.progressMs() : Long.MAX_VALUE, Math::max));
        return actors.stream()
                .filter(actor -> !actor.state().ended()
                        || (actor.state() == ActorView.State.FAILED
                                && actor.progressMs() == newestMs.get(HealthRule.historyKey(actor))));
    }

    private static List<Branch> troubleFirst(Stream<Branch> siblings, ClusterSnapshot snapshot) {
        List<Branch> failing = new ArrayList<>();
        List<Branch> recovered = new ArrayList<>();
        List<Branch> healthy = new ArrayList<>();
        siblings.forEachOrdered(branch -> {
            if (branch.all().anyMatch(part -> part.health().condition().isProblem())) {
                failing.add(branch);
            } else {
                (branch.hasTrouble(snapshot.takenAtMs()) ? recovered : healthy).add(branch);
            }
        });
        return Stream.of(failing, recovered, healthy).flatMap(List::stream).toList();
    }

    private Branch machine(List<ActorView> actors, List<WorkerView> ownWorkers) {
        ownWorkers.forEach(worker -> workers.put(worker.id(), worker));
        Set<String> paths = actors.stream().map(ActorView::path).collect(Collectors.toSet());
        for (ActorView actor : actors) {
            childrenByPath
                    .computeIfAbsent(nearestAncestor(actor.path(), paths), path -> new ArrayList<>())
                    .add(actor);
        }
        List<Branch> children = new ArrayList<>(childrenOf(""));
        // A node of an earlier release reports its workers, but not the actors of their slots.
        workers.values().forEach(worker -> children.add(slot(worker, 0, Health.UNKNOWN)));
        return new Branch(
                node,
                node,
                Branch.MACHINE,
                null,
                null,
                0,
                health(node, machine, 0),
                troubleFirst(children.stream(), snapshot));
    }

    private static String nearestAncestor(String path, Set<String> paths) {
        String ancestor = path;
        do {
            ancestor = ancestor.substring(0, Math.max(0, ancestor.lastIndexOf('/')));
        } while (!ancestor.isEmpty() && !paths.contains(ancestor));
        return ancestor;
    }

    private List<Branch> childrenOf(String path) {
        return troubleFirst(
                childrenByPath.getOrDefault(path, List.of()).stream()
                        // This puts slot 9 before slot 10.
                        .sorted(Comparator.comparing(ActorView::role)
                                .thenComparingInt(actor -> actor.path().length()))
                        .map(this::actor),
                snapshot);
    }

    private Branch actor(ActorView actor) {
        Health health =
                health(HealthRule.historyKey(actor), HealthRule.of(actor, snapshot.takenAtMs()), actor.restarts());
        WorkerView worker = actor.role().equals(WorkerSupervisor.SLOT_ROLE) ? workers.remove(workerOf(actor)) : null;
        return worker == null
                ? new Branch(
                        node + actor.path(),
                        node,
                        actor.role(),
                        actor.job(),
                        null,
                        actor.mailbox(),
                        health,
                        childrenOf(actor.path()))
                : slot(worker, actor.mailbox(), health);
    }

    private String workerOf(ActorView slot) {
        String name = slot.path().substring(slot.path().lastIndexOf('/') + 1);
        return node + "/" + name.replace(WorkerSupervisor.SLOT_NAME, "w");
    }

    /** A slot combines the health of its process with that of its actor. */
    private Branch slot(WorkerView worker, long mailbox, Health actor) {
        Health process = health(worker.id(), HealthRule.of(worker), worker.restarts());
        Health shown =
                actor.condition().isProblem() && actor.condition().compareTo(process.condition()) > 0 ? actor : process;
        Health both = new Health(
                shown.condition(),
                shown.sinceMs(),
                process.strip().and(actor.strip()),
                process.failures() + actor.failures(),
                Stream.concat(process.recent().stream(), actor.recent().stream())
                        .sorted(Comparator.comparingLong(Health.Failure::atMs).reversed())
                        .limit(Health.MAX_RECENT)
                        .toList());
        return new Branch(
                worker.id(), node, WorkerSupervisor.SLOT_ROLE, worker.job(), worker, mailbox, both, List.of());
    }

    /** @param restarts the node's own count, which also covers the time before this board started */
    private Health health(String key, Condition reported, int restarts) {
        Health history = snapshot.health().getOrDefault(key, Health.UNKNOWN);
        boolean silent = machine == Condition.UNREACHABLE;
        Condition condition = silent ? machine : reported;
        Health dated = silent ? snapshot.health().getOrDefault(node, Health.UNKNOWN) : history;
        return new Health(
                condition,
                dated.condition() == condition ? dated.sinceMs() : 0,
                history.strip(),
                Math.max(restarts, history.failures()),
                history.recent());
    }
}
