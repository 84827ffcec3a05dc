package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.steelworks.ops.cli.KubernetesGuide.command;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.kubernetes.ControlPlane;
import org.steelworks.ops.kubernetes.Programs;

/** Tests the Helm chart's values against a real API server and scheduler. No pod runs. */
@Tag("long")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ChartValuesTest {
    private ControlPlane api;
    private KubernetesGuide guide;

    @BeforeAll
    void start(@TempDir Path dir) throws Exception {
        api = new ControlPlane(dir.resolve("kubernetes"));
        api.start();
        guide = KubernetesGuide.create(dir.resolve("guide"), api);
        guide.run(command("cert init"));
        guide.run(command("cert invite"));
    }

    @AfterAll
    void stop() throws IOException {
        api.close();
    }

    private static String install() throws IOException {
        return command("helm install").replace(" --wait", "");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --set image=                                       | /image
                    --set worker.replicas=3                            | 'worker' not allowed
                    --set control.replicas=3                           | 'replicas' not allowed
                    --set workers.replicas=-1                          | /workers/replicas
                    --set workers.gpus=all                             | /workers/gpus
                    --set workers.sharedMemory=4GB                     | /workers/sharedMemory
                    --set workers.resources.limits.memory=512m         | /workers/resources/limits/memory
                    --set workers.resources.limits.nvidia\\\\.com/gpu=1 | nvidia.com/gpu
                    --set control.env.HF_HUB_OFFLINE=1                 | /control/env/HF_HUB_OFFLINE
                    --set control.env.POD_IP=other                     | POD_IP
                    --set gracePeriodSeconds=0                         | /gracePeriodSeconds
                    --set ingress.host=https://steel.example           | /ingress/host
                    --set join.existingSecret=files                    | either the Secret or the files
                    --set-file join.control=steel-certs/workers.invite | join.control is not
                    --set-file join.invitation=steel-certs/node-1.join | join.invitation is not
                    --set-file join.invitation=/dev/null               | join.invitation is not
                    """)
    void shouldRefuseAWrongValue(String option, String message) throws IOException {
        assertRefused(install() + " " + option, message);
    }

    @Test
    void shouldRefuseAReleaseThatTheJoinFileDoesNotName() throws IOException {
        assertRefused(install().replace("install steel", "install other"), "steel cert init --host other-control");
        assertRefused(install().replace("install steel", "install 1.0"), "the release's name becomes a host name");
    }

    private void assertRefused(String install, String message) throws IOException {
        Programs.Result result = api.shell(guide.dir(), install + " --dry-run=client");
        assertThat(result.exitCode()).as(install).isNotZero();
        assertThat(result.output()).contains(message);
    }

    @Test
    void shouldScheduleGpuPodsAndKeepValuesAsText() throws IOException {
        api.addNode("cpu", 0);
        api.addNode("gpu-1", 8);
        api.addNode("gpu-2", 8);
        api.apply("apiVersion: node.k8s.io/v1\nkind: RuntimeClass\nmetadata: {name: 'null'}\nhandler: nvidia\n");
        guide.saveValues("gpus.yaml", "gpus:");
        guide.saveValues("ingress.yaml", "ingress:");
        Files.writeString(
                guide.dir().resolve("text.yaml"),
                """
                imagePullSecrets: ["007"]
                control: {storageClass: "1e3"}
                workers:
                  runtimeClassName: "null"
                  env: {"NO": "off", "TEXT": "a: \\"b\\" #\\n{{ c }} $(POD_IP) é"}
                  settings: "  # indented\\nsteel.worker.threads = 2\\n---\\n"
                """);

        assertThat(guide.run(install() + " -f gpus.yaml -f ingress.yaml -f text.yaml"))
                .doesNotContainIgnoringCase("warning");

        List<JsonNode> pods = await().atMost(LabRun.TIMEOUT)
                .until(
                        () -> api.pods("workers"),
                        all -> all.stream()
                                        .filter(pod -> pod.path("spec").has("nodeName"))
                                        .count()
                                == 2);
        assertThat(pods).map(pod -> pod.at("/spec/nodeName").asText()).containsExactlyInAnyOrder("gpu-1", "gpu-2");
        JsonNode spec = pods.get(0).path("spec");
        assertThat(spec.at("/containers/0/args")).map(JsonNode::asText).contains("--workers=8");
        assertThat(spec.at("/containers/0/resources/limits/nvidia.com~1gpu").asInt())
                .isEqualTo(8);
        assertThat(spec.at("/containers/0/env").findValuesAsText("value"))
                .containsExactly("off", "a: \"b\" #\n{{ c }} $$(POD_IP) é");
        assertThat(spec.path("runtimeClassName").textValue()).isEqualTo("null");
        assertThat(spec.at("/imagePullSecrets/0/name").asText()).isEqualTo("007");
        assertThat(field("pvc state-steel-control-0", "/spec/storageClassName")).isEqualTo("1e3");
        assertThat(field("configmap steel-settings", "/data/workers.conf"))
                .isEqualTo("  # indented\nsteel.worker.threads = 2\n---\n");
        assertThat(field("ingress steel-control", "/spec/rules/0/http/paths/0/backend/service/port/name"))
                .isEqualTo(field("service steel-control", "/spec/ports/0/name"));
        assertThat(field("ingress steel-control", "/spec/tls/0/secretName")).isEqualTo("steel-tls");
        assertThat(field("networkpolicy steel-members", "/spec/ingress/1/ports/0/port"))
                .isEqualTo(field("service steel-control", "/spec/ports/0/port"));

        guide.run("kubectl scale deployment steel-workers --replicas=1");
        assertThat(api.shell(guide.dir(), command("workers.replicas=0")).output())
                .contains("conflict");
        guide.run(command("workers.replicas=0") + " --force-conflicts --set networkPolicy=false");
        assertThat(field("deployment steel-workers", "/spec/replicas")).isEqualTo("0");
        assertThat(guide.run("kubectl get networkpolicy -o name")).isEmpty();
    }

    @Test
    void shouldEnforceTheRestrictedLevelInTheTestsNamespace() throws IOException {
        assertThat(api.shell(guide.dir(), "kubectl run plain --image=none --dry-run=server")
                        .output())
                .contains("violates PodSecurity \"restricted");
    }

    private String field(String object, String pointer) throws IOException {
        return Steel.JSON
                .readTree(guide.run("kubectl get -o json " + object))
                .requiredAt(pointer)
                .asText();
    }
}
