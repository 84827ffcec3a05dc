package org.steelworks.ops.node.metrics;

import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.steelworks.ops.node.status.Branch;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.ControlPlane;
import org.steelworks.ops.node.status.SupervisionTree;

/** The gauges of the supervision tree and of the control plane. */
final class HealthGauges {
    record Gauge(String name, String description, Map<Tags, Double> rows) {}

    private HealthGauges() {}

    static List<Gauge> of(ClusterSnapshot snapshot) {
        Map<Tags, Double> conditions = new HashMap<>();
        Map<Tags, Double> restarts = new HashMap<>();
        SupervisionTree.of(snapshot).stream().flatMap(Branch::all).forEach(branch -> {
            Tags tags = Tags.of("node", branch.node(), "role", branch.role());
            String job = Objects.requireNonNullElse(branch.job(), "");
            conditions.merge(
                    tags.and(
                            "job", job, "condition", branch.health().condition().key()),
                    1.0,
                    Double::sum);
            if (branch.worker() != null) {
                restarts.merge(
                        Tags.of("node", branch.node()), (double) branch.health().failures(), Double::sum);
            }
        });
        ControlPlane control = snapshot.control();
        long latencyMs = control.journal().latencyMs();
        Map<Tags, Double> behind = new HashMap<>();
        control.nodes().stream()
                .filter(node -> node.copies() != null)
                .forEach(node ->
                        behind.put(Tags.of("node", node.node()), node.copies().behindMs() / 1000.0));
        return List.of(
                new Gauge("steel.actors", "Machines, actors and worker slots by their condition", conditions),
                new Gauge("steel.worker.restarts", "Restarts of a node's workers since it started", restarts),
                new Gauge(
                        "steel.control.leader",
                        "1 for the control node that runs the job scheduler",
                        control.leader().isEmpty() ? Map.of() : Map.of(Tags.of("node", control.leader()), 1.0)),
                new Gauge(
                        "steel.database.accepting",
                        "1 while the database takes changes, otherwise 0",
                        Map.of(Tags.empty(), control.accepting() ? 1.0 : 0.0)),
                new Gauge(
                        "steel.database.latency.seconds",
                        "Duration of the database's last write or health check",
                        latencyMs < 0 ? Map.of() : Map.of(Tags.empty(), latencyMs / 1000.0)),
                new Gauge(
                        "steel.copy.behind.seconds",
                        "Age of the oldest change that a control node's copy may lack",
                        behind));
    }
}
