package org.steelworks.ops.node.http;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.json.SnakeCase;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.admin.join.EphemeralMachine;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.AlertMessages;
import org.steelworks.ops.node.status.BuildRule;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.ControlPlane;
import org.steelworks.ops.node.status.KnownNode;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.RunFacts;
import org.steelworks.ops.node.status.StatusChange;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.GpuHealth;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;
import org.steelworks.ops.run.files.ReasonJson;
import org.steelworks.ops.run.trust.TrustJson;

/**
 * The API's status replies: snake-case fields, lowercase states and ISO 8601 times. Objects with a reason
 * are built as trees, because {@link ReasonJson} adds a varying set of fields to them.
 */
public final class StatusJson {
    private StatusJson() {}

    @SnakeCase
    record Status(
            List<Member> members,
            List<Worker> workers,
            List<ObjectNode> jobs,
            List<ObjectNode> attention,
            List<ObjectNode> acknowledged,
            List<Node> nodes,
            List<MissingNode> missingNodes,
            List<EphemeralNode> ephemeralNodes,
            Control control) {}

    /** @param leader null if no scheduler has reported recently */
    @SnakeCase
    record Control(String leader, ControlDatabase database, List<Copy> copies, List<Certificate> certificates) {}

    @SnakeCase
    record ControlDatabase(String url, boolean accepting, Double latencySeconds) {}

    @SnakeCase
    record Copy(String node, double behindSeconds, String failure) {}

    record Certificate(String node, String ends) {}

    record Member(String address, List<String> roles, String status) {}

    @SnakeCase
    record Worker(
            String id,
            String node,
            long pid,
            String device,
            String job,
            String state,
            long step,
            long generation,
            int restarts,
            String lastFailure,
            @JsonInclude(JsonInclude.Include.NON_NULL) WorkerExclusion exclusion,
            @JsonInclude(JsonInclude.Include.NON_NULL) String busy) {}

    record WorkerExclusion(String reason, boolean automatic, String since) {
        static WorkerExclusion of(Exclusion exclusion) {
            return exclusion == null
                    ? null
                    : new WorkerExclusion(
                            exclusion.reason().english(),
                            exclusion.automatic(),
                            Instant.ofEpochMilli(exclusion.sinceMs()).toString());
        }
    }

    @SnakeCase
    record Node(
            String name,
            String time,
            int cores,
            Double busy,
            long memoryBytes,
            long memoryFreeBytes,
            String version,
            String build,
            String commit,
            double clockAheadSeconds,
            Hardware processors,
            List<Disk> disks,
            List<Device> devices,
            String address,
            boolean otherBuild) {}

    @SnakeCase
    record Hardware(boolean cpuBf16, int gpus, int gpuCapability, long gpuMemoryBytes) {}

    @SnakeCase
    record Disk(String path, long bytes, long freeBytes) {}

    @SnakeCase
    record Device(
            String name,
            double busy,
            long memoryBytes,
            long memoryUsedBytes,
            String uuid,
            Integer nvmlIndex,
            Integer temperatureCelsius,
            List<String> throttling,
            Long eccCorrected,
            Long eccUncorrected,
            List<Xid> xidErrors,
            String problem) {}

    record Xid(int code, long count, String last) {}

    record MissingNode(String name, String address, String status, String since, List<String> roles) {}

    @SnakeCase
    record EphemeralNode(String name, boolean away, List<String> roles, String invitation, long dismissAfterSeconds) {}

    @SnakeCase
    record Actor(
            String path,
            String role,
            String node,
            String state,
            long mailbox,
            int restarts,
            String lastProgress,
            String lastFailure) {}

    record Change(String name, Object value) {}

    /** The output of {@code steel status --json}. Its fields are a stable contract. */
    static ObjectNode status(ClusterSnapshot snapshot) {
        Map<String, String> addresses = new HashMap<>();
        snapshot.members().forEach(member -> addresses.put(member.node(), member.address()));
        Set<String> otherBuilds = BuildRule.mismatchedNodes(snapshot.members(), snapshot.nodes());
        Set<String> away = snapshot.away();
        return Mappers.JSON.valueToTree(new Status(
                map(snapshot.members(), StatusJson::member),
                map(snapshot.workers(), StatusJson::worker),
                map(snapshot.jobs(), job -> summary(snapshot, job)),
                map(snapshot.openAlerts(), StatusJson::alert),
                map(snapshot.acknowledgedAlerts(), StatusJson::alert),
                map(
                        snapshot.nodes(),
                        node -> node(node, addresses.get(node.node()), otherBuilds.contains(node.node()))),
                map(snapshot.missing(), StatusJson::missing),
                map(snapshot.ephemeral(), machine -> ephemeral(machine, away.contains(machine.name()))),
                control(snapshot.control())));
    }

    private static Control control(ControlPlane control) {
        long latencyMs = control.journal().latencyMs();
        return new Control(
                control.leader().isEmpty() ? null : control.leader(),
                new ControlDatabase(
                        control.journal().database(), control.accepting(), latencyMs < 0 ? null : latencyMs / 1000.0),
                control.nodes().stream()
                        .filter(node -> node.copies() != null)
                        .map(node -> new Copy(
                                node.node(),
                                node.copies().behindMs() / 1000.0,
                                node.copies().failure().isEmpty()
                                        ? null
                                        : node.copies().failure()))
                        .toList(),
                control.nodes().stream()
                        .filter(node -> node.certificateEndsMs() > 0)
                        .map(node -> new Certificate(node.node(), time(node.certificateEndsMs())))
                        .toList());
    }

    private static ObjectNode summary(ClusterSnapshot snapshot, JobView job) {
        ObjectNode summary = Mappers.JSON
                .createObjectNode()
                .put("id", job.id().value())
                .put("kind", job.kind())
                .put("state", lowercaseName(job.state()))
                .put("reason", job.reason())
                .put("step", job.step())
                .put("steps", job.steps())
                .put("seconds_left", secondsLeft(snapshot, job))
                .put("workers", job.workers())
                .put("generation", job.generation())
                .put("lost_steps", job.lostSteps())
                .put("changed", time(job.changedMs()));
        return ReasonJson.put(summary, job.cause()).set(TrustJson.FIELD, TrustJson.of(job.trust()));
    }

    private static Double secondsLeft(ClusterSnapshot snapshot, JobView job) {
        RunFacts run = snapshot.runs().get(job.id().value());
        return run == null ? null : run.secondsLeft(job);
    }

    public static ObjectNode alert(Alert alert) {
        ObjectNode entry = Mappers.JSON
                .createObjectNode()
                .put("id", alert.id())
                .put("kind", alert.kind().key())
                .put("severity", lowercaseName(alert.kind().severity()))
                .put("subject", alert.subject())
                .put("since", time(alert.sinceMs()))
                .put("message", AlertMessages.ENGLISH.description(alert))
                .put("reason", alert.detail().english())
                .put("hint", AlertMessages.ENGLISH.advice(alert));
        if (!alert.isOpen()) {
            entry.put("acknowledged_by", alert.acknowledgement().by())
                    .put("acknowledged_at", time(alert.acknowledgement().atMs()));
        }
        return ReasonJson.put(entry, alert.detail());
    }

    private static Node node(NodeFigures node, String address, boolean otherBuild) {
        Processors hardware = node.processors();
        return new Node(
                node.node(),
                time(node.atMs()),
                node.cores(),
                node.busy(),
                node.memoryTotal(),
                node.memoryFree(),
                node.version(),
                node.build(),
                node.commit(),
                node.clockAheadMs() / 1000.0,
                new Hardware(hardware.cpuBf16(), hardware.gpus(), hardware.gpuCapability(), hardware.gpuMemory()),
                map(node.disks(), disk -> new Disk(disk.path(), disk.total(), disk.free())),
                map(node.devices(), StatusJson::device),
                address,
                otherBuild);
    }

    private static Device device(NodeFigures.Device gpu) {
        GpuHealth health = gpu.health();
        return new Device(
                gpu.name(),
                gpu.busy(),
                gpu.memoryTotal(),
                gpu.memoryUsed(),
                health.uuid(),
                health.index(),
                health.temperature(),
                health.throttling() == null ? null : map(health.throttling(), GpuHealth.Throttle::key),
                health.eccCorrected(),
                health.eccUncorrected(),
                health.xids() == null
                        ? null
                        : map(health.xids(), xid -> new Xid(xid.code(), xid.count(), time(xid.lastMs()))),
                health.problem());
    }

    private static MissingNode missing(KnownNode node) {
        String since = node.sinceMs() == 0 ? null : time(node.sinceMs());
        return new MissingNode(node.name(), node.address(), lowercaseName(node.state()), since, node.roles());
    }

    private static EphemeralNode ephemeral(EphemeralMachine machine, boolean away) {
        return new EphemeralNode(
                machine.name(), away, machine.roles(), machine.invitation(), machine.dismissAfterSeconds());
    }

    private static Member member(ClusterView.Member member) {
        return new Member(member.address(), member.roles(), member.reachable() ? member.status() : "unreachable");
    }

    private static Worker worker(WorkerView worker) {
        return new Worker(
                worker.id(),
                worker.node(),
                worker.pid(),
                worker.device(),
                worker.job(),
                lowercaseName(worker.state()),
                worker.step(),
                worker.generation(),
                worker.restarts(),
                Objects.toString(worker.lastFailure(), null),
                WorkerExclusion.of(worker.exclusion()),
                Objects.toString(worker.busy(), null));
    }

    public static ObjectNode job(JobView job) {
        ObjectNode node = Mappers.JSON
                .createObjectNode()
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
        node.put("group", job.group()).put("exempt", job.exempt());
        if (job.time() != null) {
            node.put(JsonBody.TIME_LIMIT, job.time().limitSeconds())
                    .put("time_used_seconds", job.time().usedSeconds());
        }
        LeadingMetric validation = job.results().validation();
        if (validation != null) {
            node.put(validation.name(), validation.value());
        }
        ReasonJson.put(node, job.cause()).set(TrustJson.FIELD, TrustJson.of(job.trust()));
        if (job.leading() != null) {
            node.putObject("leading_metric")
                    .put("name", job.leading().name())
                    .put("value", job.leading().value());
        }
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
        return Mappers.JSON.valueToTree(Map.of("actors", map(snapshot.actors(), StatusJson::actor)));
    }

    private static Actor actor(ActorView actor) {
        return new Actor(
                actor.path(),
                actor.role(),
                actor.node(),
                actor.state().ended() ? "stopped" : lowercaseName(actor.state()),
                actor.mailbox(),
                actor.restarts(),
                actor.progressMs() == 0 ? null : time(actor.progressMs()),
                actor.lastFailure());
    }

    static ObjectNode event(RunEvent event) {
        ObjectNode node = Mappers.JSON
                .createObjectNode()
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
        Object value = null;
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
                    ? map(all, item -> alert((Alert) item))
                    : map(all, item -> member((ClusterView.Member) item));
        }
        return Mappers.JSON.valueToTree(new Change(change.name(), value));
    }

    private static <T, R> List<R> map(List<T> items, Function<T, R> convert) {
        return items.stream().map(convert).toList();
    }

    private static String lowercaseName(Enum<?> state) {
        return state.name().toLowerCase(Locale.ROOT);
    }

    private static String time(long ms) {
        return Instant.ofEpochMilli(ms).toString();
    }
}
