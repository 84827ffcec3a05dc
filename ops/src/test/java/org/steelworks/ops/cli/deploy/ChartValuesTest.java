package org.steelworks.ops.cli.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.steelworks.ops.cli.deploy.KubernetesGuide.command;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.Steel;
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
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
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
                    --set gateway.host=steel.example                   | gateway.name
                    --set gateway.host=a.example,gateway.name=public   | gateway.caConfigMap
                    --set workers.storage=lots                         | /workers/storage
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
        Files.writeString(guide.dir().resolve("text.yaml"), """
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
    void shouldReserveTheDiskOfAWorker() throws IOException {
        String request = "/spec/template/spec/containers/0/resources/requests/ephemeral-storage";
        assertThat(workers("").at(request).asText()).isEqualTo("10Gi");
        assertThat(workers("--set workers.resources.requests.ephemeral-storage=3Gi")
                        .at(request)
                        .asText())
                .isEqualTo("3Gi");
        assertThat(workers("--set workers.resources.limits.ephemeral-storage=3Gi")
                        .at(request)
                        .isMissingNode())
                .isTrue();
        // helm upgrade --reuse-values lacks the keys that are newer than the release.
        assertThat(workers("--set workers.storage=null,workers.storageClass=null,gateway=null")
                        .at(request)
                        .asText())
                .isEqualTo("10Gi");

        JsonNode workers = workers("--set workers.storage=2Ti,workers.storageClass=fast");
        JsonNode claim = workers.at("/spec/template/spec/volumes/0/ephemeral/volumeClaimTemplate/spec");
        assertThat(claim.path("storageClassName").asText()).isEqualTo("fast");
        assertThat(claim.at("/resources/requests/storage").asText()).isEqualTo("2Ti");
        assertThat(workers.at(request).isMissingNode()).isTrue();
    }

    private JsonNode workers(String options) throws IOException {
        return render("workers.yaml", options).get("Deployment");
    }

    /** The Gateway API is no part of the API server, so its kinds get definitions that accept every field. */
    @Test
    void shouldRouteAGatewayToTheApiOverTls() throws IOException {
        for (Map.Entry<String, String> kind : Map.of(
                        "HTTPRoute", "httproutes", "BackendTLSPolicy", "backendtlspolicies")
                .entrySet()) {
            api.apply("""
                    apiVersion: apiextensions.k8s.io/v1
                    kind: CustomResourceDefinition
                    metadata:
                      name: %2$s.gateway.networking.k8s.io
                      annotations: {api-approved.kubernetes.io: unapproved}
                    spec:
                      group: gateway.networking.k8s.io
                      scope: Namespaced
                      names: {kind: %1$s, plural: %2$s}
                      versions:
                        - name: v1
                          served: true
                          storage: true
                          schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
                    """.formatted(kind.getKey(), kind.getValue()));
        }
        guide.run("kubectl wait --for=condition=Established crd --all");
        Files.writeString(guide.dir().resolve("ca.pem"), "the authority");
        guide.run(command("create configmap"));
        guide.saveValues("gateway.yaml", "gateway:");

        Map<String, JsonNode> objects = render("gateway.yaml", "-f gateway.yaml");

        JsonNode service = objects.get("Service");
        JsonNode route = objects.get("HTTPRoute").path("spec");
        JsonNode policy = objects.get("BackendTLSPolicy").path("spec");
        assertThat(service.at("/spec/selector/app.kubernetes.io~1component").asText())
                .isEqualTo("control");
        assertThat(List.of(route.at("/rules/0/backendRefs/0/name"), policy.at("/targetRefs/0/name")))
                .containsOnly(service.at("/metadata/name"));
        assertThat(route.at("/rules/0/backendRefs/0/port")).isEqualTo(service.at("/spec/ports/0/port"));
        assertThat(route.at("/rules/0/timeouts/request").asText()).isEqualTo("0s");
        assertThat(route.at("/hostnames/0").asText()).isEqualTo("steel.example.com");
        assertThat(route.at("/parentRefs/0"))
                .map(JsonNode::asText)
                .containsExactlyInAnyOrder("public", "gateways", "https");
        assertThat(policy.at("/validation/hostname").asText()).isEqualTo("steel-control");
        assertThat(field(
                        "configmap "
                                + policy.at("/validation/caCertificateRefs/0/name")
                                        .asText(),
                        "/data/ca.crt"))
                .isEqualTo("the authority");
    }

    /** Returns the objects of one template by their kind, as the API server would store them. */
    private Map<String, JsonNode> render(String template, String options) throws IOException {
        guide.run(install().replace("helm install", "helm template") + " " + options + " -s templates/" + template
                + " | sed 's/name: steel-workers/name: trial/' >objects.yaml");
        return Steel.JSON
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(guide.run("kubectl create --dry-run=server -o json -f objects.yaml"))
                .readAll()
                .stream()
                .collect(Collectors.toMap(object -> object.path("kind").asText(), object -> object));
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
