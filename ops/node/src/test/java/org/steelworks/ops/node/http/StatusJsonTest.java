package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.KnownNode;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.StatusChange;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;
import org.steelworks.ops.platform.machine.SampleGpu;

/** Pins the API's field names, their order, nulls and number formats. */
class StatusJsonTest {
    private static final Reason KILLED = ReasonCode.KILLED_ON_REQUEST.of().withDetail(Reason.plain("by ada"));
    private static final JobView FULL_JOB = new JobView(
            new JobId("sft-0001"),
            "tea",
            "sft",
            JobState.RUNNING,
            KILLED,
            1,
            2,
            3,
            Double.NaN,
            1.5e7,
            4,
            5,
            "/runs/tea",
            6000,
            7001,
            new JobView.Cleaning(8, 9, 10, 11, 12, null),
            new JobOwner("ada", 1, 2, "0123456789ab", true),
            13,
            new JobView.Training(List.of(), "cpu", 14, null),
            null,
            false,
            JobView.Results.NONE,
            new Trust(
                    Trust.State.DOUBTFUL,
                    ReasonCode.TRUST_DEVICE_WRONG.of(1, "a/w0", "sft-0000"),
                    1,
                    false,
                    List.of("GPU-7")),
            null);
    private static final JobView MINIMAL_JOB = new JobView(
            new JobId("eval-0002"),
            "exam",
            "eval",
            JobState.SUCCEEDED,
            Reason.NONE,
            0,
            0,
            0,
            null,
            null,
            3,
            0,
            null,
            0,
            0,
            null,
            null,
            0,
            null,
            null,
            false,
            JobView.Results.NONE,
            null,
            null);
    private static final ClusterSnapshot CLUSTER = new ClusterSnapshot(
            9,
            0,
            List.of(
                    new ClusterView.Member("a:1", "a", List.of("control"), "up", true),
                    new ClusterView.Member("b:1", "b", List.of(), "up", false)),
            List.of(
                    new WorkerView(
                            "w1", "a", 1, "cpu", "sft-0001", WorkerView.State.STARTING, 2, 3, 4, KILLED, 5, 6, null),
                    new WorkerView("w2", "b", 0, "cpu", null, WorkerView.State.STARTING, 0, 0, 0, null, 0, 0, null)),
            List.of(FULL_JOB, MINIMAL_JOB),
            List.of(
                    new ActorView("/x", "feed", "a", ActorView.State.RUNNING, 1, 2, 3, "failed", 4, 5, 6, null, 0),
                    new ActorView("/y", "feed", "b", ActorView.State.RUNNING, 0, 0, 0, null, 0, 0, 0, null, 0)),
            List.of(),
            List.of(node("a", 0.5), node("b", 1.0), node("c", null)),
            Map.of(),
            List.of(new Alert(Alert.Kind.DISK_FULL, "a", 5, List.of("a", "/data", "9 MB"), KILLED)),
            List.of(
                    new KnownNode("d", "d:1", List.of("worker"), 1, KnownNode.State.LOST, 2),
                    new KnownNode("e", "e:1", List.of(), 1, KnownNode.State.LOST, 0)));

    private static NodeFigures node(String name, Double busy) {
        return new NodeFigures(
                name,
                3000,
                1,
                2,
                busy,
                1L << 40,
                4,
                List.of(new NodeFigures.Disk("/data", true, 6, 5)),
                List.of(new NodeFigures.Device("gpu", 0.25, 8, 7, SampleGpu.HEALTHY)),
                new Processors(true, 1, 80, 9),
                "1.0",
                "build-" + name,
                "0123456789ab",
                1000);
    }

    private static JsonNode change(StatusChange.Subject subject, Object value) {
        return StatusJson.change(new StatusChange(1, subject, "x", value));
    }

    @Test
    void shouldKeepTheFormatOfEveryReply() {
        String replies = Stream.of(
                        StatusJson.status(CLUSTER),
                        StatusJson.actors(CLUSTER),
                        StatusJson.job(FULL_JOB),
                        change(StatusChange.Subject.JOB, MINIMAL_JOB),
                        change(StatusChange.Subject.JOB, null),
                        change(StatusChange.Subject.WORKER, CLUSTER.workers().get(0)),
                        change(StatusChange.Subject.ATTENTION, CLUSTER.alerts()),
                        StatusJson.event(new RunEvent(1, "sft-0001", "lost", 2L, "w1", 3L, KILLED, 4.0)),
                        StatusJson.event(new RunEvent(1, "sft-0001", "started", null, null, null, Reason.NONE, null)))
                .map(reply -> reply + "\n")
                .collect(Collectors.joining());

        assertThat(Path.of("src/test/resources/replies/status.jsonl")).hasContent(replies);
    }
}
