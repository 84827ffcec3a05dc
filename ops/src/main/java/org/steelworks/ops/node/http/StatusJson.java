package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.AlertMessages;
import org.steelworks.ops.node.status.BuildRule;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.KnownNode;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.RunFacts;
import org.steelworks.ops.node.status.StatusChange;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.run.files.ReasonJson;

/** Converts status objects to the API's JSON: snake-case fields, lowercase states and ISO 8601 times. */
final class StatusJson {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

    private StatusJson() {}

    /** The output of {@code steel status --json}. Its fields are a stable contract. */
    static ObjectNode status(ClusterSnapshot snapshot) {
        ObjectNode root = JSON.objectNode();
        root.set("members", members(snapshot.members()));
        ArrayNode workers = root.putArray("workers");
        for (WorkerView worker : snapshot.workers()) {
            workers.add(worker(worker));
        }
        ArrayNode jobs = root.putArray("jobs");
        for (JobView job : snapshot.jobs()) {
            ObjectNode summary = jobs.addObject()
                    .put("id", job.id().value())
                    .put("kind", job.kind())
                    .put("state", lowercaseName(job.state()))
                    .put("reason", job.reason())
                    .put("step", job.step())
                    .put("steps", job.steps())
                    .put("seconds_left", secondsLeft(snapshot, job))
                    .put("workers", job.workers())
                    .put("generation", job.generation())
                    .put("lost_steps", job.lostSteps());
            ReasonJson.put(summary, job.cause());
        }
        root.set("attention", alerts(snapshot.alerts()));
        ArrayNode nodes = root.putArray("nodes");
        snapshot.nodes().forEach(node -> nodes.add(node(node)));
        addAddressesAndBuilds(snapshot, nodes);
        ArrayNode missing = root.putArray("missing_nodes");
        for (KnownNode node : snapshot.missing()) {
            ObjectNode entry = missing.addObject()
                    .put("name", node.name())
                    .put("address", node.address())
                    .put("status", lowercaseName(node.state()))
                    .put("since", node.sinceMs() == 0 ? null : time(node.sinceMs()));
            node.roles().forEach(entry.putArray("roles")::add);
        }
        return root;
    }

    private static Double secondsLeft(ClusterSnapshot snapshot, JobView job) {
        RunFacts run = snapshot.runs().get(job.id().value());
        return run == null ? null : run.secondsLeft(job);
    }

    private static ArrayNode alerts(List<Alert> alerts) {
        ArrayNode out = JSON.arrayNode();
        for (Alert alert : alerts) {
            ObjectNode entry = out.addObject()
                    .put("kind", alert.kind().key())
                    .put("severity", lowercaseName(alert.kind().severity()))
                    .put("subject", alert.subject())
                    .put("since", time(alert.sinceMs()))
                    .put("message", AlertMessages.ENGLISH.sentence(alert))
                    .put("reason", alert.detail().english())
                    .put("hint", AlertMessages.ENGLISH.advice(alert));
            ReasonJson.put(entry, alert.detail());
        }
        return out;
    }

    private static ObjectNode node(NodeFigures figures) {
        ObjectNode node = JSON.objectNode()
                .put("name", figures.node())
                .put("time", time(figures.atMs()))
                .put("cores", figures.cores())
                .put("busy", figures.busy())
                .put("memory_bytes", figures.memoryTotal())
                .put("memory_free_bytes", figures.memoryFree())
                .put("version", figures.version())
                .put("build", figures.build())
                .put("clock_ahead_seconds", figures.clockAheadMs() / 1000.0);
        node.putObject("processors")
                .put("cpu_bf16", figures.processors().cpuBf16())
                .put("gpus", figures.processors().gpus())
                .put("gpu_capability", figures.processors().gpuCapability())
                .put("gpu_memory_bytes", figures.processors().gpuMemory());
        ArrayNode disks = node.putArray("disks");
        figures.disks().forEach(disk -> disks.addObject()
                .put("path", disk.path())
                .put("bytes", disk.total())
                .put("free_bytes", disk.free()));
        ArrayNode devices = node.putArray("devices");
        figures.devices().forEach(device -> devices.addObject()
                .put("name", device.name())
                .put("busy", device.busy())
                .put("memory_bytes", device.memoryTotal())
                .put("memory_used_bytes", device.memoryUsed()));
        return node;
    }

    /** Adds each node's member address, and whether its build differs from the control node's. */
    private static void addAddressesAndBuilds(ClusterSnapshot snapshot, ArrayNode nodes) {
        Map<String, String> addresses = new HashMap<>();
        snapshot.members().forEach(member -> addresses.put(member.node(), member.address()));
        Set<String> otherBuilds = BuildRule.others(snapshot.members(), snapshot.nodes());
        for (JsonNode node : nodes) {
            String name = node.path("name").textValue();
            ((ObjectNode) node).put("address", addresses.get(name)).put("other_build", otherBuilds.contains(name));
        }
    }

    private static ArrayNode members(List<ClusterView.Member> members) {
        ArrayNode out = JSON.arrayNode();
        for (ClusterView.Member member : members) {
            ObjectNode node = out.addObject().put("address", member.address());
            member.roles().forEach(node.putArray("roles")::add);
            node.put("status", member.reachable() ? member.status() : "unreachable");
        }
        return out;
    }

    private static ObjectNode worker(WorkerView worker) {
        return JSON.objectNode()
                .put("id", worker.id())
                .put("node", worker.node())
                .put("pid", worker.pid())
                .put("device", worker.device())
                .put("job", worker.job())
                .put("state", lowercaseName(worker.state()))
                .put("step", worker.step())
                .put("generation", worker.generation())
                .put("restarts", worker.restarts())
                .put("last_failure", Objects.toString(worker.lastFailure(), null));
    }

    static ObjectNode job(JobView job) {
        ObjectNode node = JSON.objectNode()
                .put("id", job.id().value())
                .put("name", job.name())
                .put("kind", job.kind())
                .put("state", lowercaseName(job.state()))
                .put("reason", job.reason())
                .put("priority", job.priority())
                .put("step", job.step())
                .put("steps", job.steps())
                .put("loss", job.loss())
                .put("tokens_per_second", job.tokensPerSecond())
                .put("generation", job.generation())
                .put("workers", job.workers())
                .put(
                        "step_generation",
                        job.training() == null
                                ? job.generation()
                                : job.training().stepGeneration())
                .put("lost_steps", job.lostSteps())
                .put("dir", job.dir())
                .put("submitted", time(job.submittedMs()))
                .put("changed", time(job.changedMs()))
                .put("owner", job.owner() == null ? null : job.owner().name());
        ReasonJson.put(node, job.cause());
        if (job.cleaning() != null) {
            node.putObject("cleaning")
                    .put("bytes_done", job.cleaning().bytesDone())
                    .put("bytes_total", job.cleaning().bytesTotal())
                    .put("documents", job.cleaning().documents())
                    .put("kept", job.cleaning().kept())
                    .put("nodes", job.cleaning().nodes())
                    .put("seconds_left", job.cleaning().secondsLeft());
        }
        return node;
    }

    static ObjectNode actors(ClusterSnapshot snapshot) {
        ObjectNode root = JSON.objectNode();
        ArrayNode actors = root.putArray("actors");
        snapshot.actors().forEach(actor -> actors.add(actor(actor)));
        return root;
    }

    private static ObjectNode actor(ActorView actor) {
        return JSON.objectNode()
                .put("path", actor.path())
                .put("role", actor.role())
                .put("node", actor.node())
                .put("state", lowercaseName(actor.state()))
                .put("mailbox", actor.mailbox())
                .put("restarts", actor.restarts())
                .put("last_progress", actor.progressMs() == 0 ? null : time(actor.progressMs()))
                .put("last_failure", actor.lastFailure());
    }

    static ObjectNode event(RunEvent event) {
        ObjectNode node = JSON.objectNode()
                .put("time", time(event.timeMs()))
                .put("job", event.job())
                .put("type", event.type())
                .put("generation", event.generation())
                .put("worker", event.worker())
                .put("step", event.step())
                .put("reason", event.reason().english())
                .put("recovery_seconds", event.recoverySeconds());
        return ReasonJson.put(node, event.reason());
    }

    static JsonNode change(StatusChange change) {
        ObjectNode root = JSON.objectNode().put("name", change.name());
        JsonNode value = null;
        if (change.value() instanceof WorkerView worker) {
            value = worker(worker);
        } else if (change.value() instanceof ActorView actor) {
            value = actor(actor);
        } else if (change.value() instanceof JobView job) {
            value = job(job);
        } else if (change.value() instanceof RunEvent event) {
            value = event(event);
        } else if (change.value() instanceof List<?> all) {
            value = change.subject() == StatusChange.Subject.ATTENTION
                    ? alerts(all.stream().map(Alert.class::cast).toList())
                    : members(all.stream().map(ClusterView.Member.class::cast).toList());
        }
        root.set("value", value);
        return root;
    }

    private static String lowercaseName(Enum<?> state) {
        return state.name().toLowerCase(Locale.ROOT);
    }

    private static String time(long ms) {
        return Instant.ofEpochMilli(ms).toString();
    }
}
