package org.steelworks.ops.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.ProgressSignals;
import org.steelworks.ops.node.status.RunFacts;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;
import org.steelworks.ops.platform.machine.SampleGpu;
import org.steelworks.ops.run.curves.SampleSteps;

/**
 * Checks the monitoring and systemd files in ops/kit. Alerts and dashboards must use only metrics that nodes export.
 */
class MonitoringKitTest {
    private static final Path HOME = Path.of(System.getProperty("steel.home"));
    private static final Path KIT = HOME.resolve("ops/kit");
    private static final String JOB = "pretrain-0001";
    private static final Pattern METRIC = Pattern.compile("steel_[a-z_]+");
    private static final Pattern SERIES = Pattern.compile("(?m)^(steel_[a-z_]+)(\\{.*})? ");
    private static final Pattern LABEL = Pattern.compile("([a-z]+)=\"");
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\{([a-z]+)}}");

    /** Returns the labels of each metric that a node exports after recording sample data. */
    private static Map<String, Set<String>> exportedLabelsByMetric() {
        Meters meters = new Meters();
        meters.onStep(JOB, SampleSteps.of(7, Map.of()));
        meters.recordRecovery(0.75);
        meters.recordCheckpoint(1.5);
        JobView job = new JobView(
                new JobId(JOB),
                JOB,
                "pretrain",
                JobState.RUNNING,
                Reason.plain(""),
                0,
                7,
                9,
                2.5,
                1.0,
                3,
                2,
                "/d",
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
        RunFacts saved = new RunFacts(
                1, 7, 1, 0.5, 0, 1, 5, 5, 0, Reason.NONE, new ProgressSignals(0, 0, Reason.NONE), List.of());
        NodeFigures node = new NodeFigures(
                "n1",
                1,
                1,
                16,
                0.5,
                2,
                1,
                List.of(new NodeFigures.Disk("/data", false, 2, 1)),
                List.of(new NodeFigures.Device("cuda:0", 0.5, 2, 1, SampleGpu.HEALTHY)),
                new Processors(false, 0, 0, 0),
                "1",
                "b",
                "0123456789ab",
                1);
        ClusterSnapshot snapshot = new ClusterSnapshot(
                2,
                1,
                List.of(new ClusterView.Member("pekko://steel@10.0.0.1:7601", "n1", List.of("control"), "up", true)),
                List.of(new WorkerView(
                        "n1/w0", "n1", 1, "cpu:0", JOB, WorkerView.State.RUNNING, 7, 3, 0, null, 1, 1, null)),
                List.of(job),
                List.of(new ActorView(
                        "/user/a", "feeder", "n1", ActorView.State.RUNNING, 5, 1, 1, null, 0, 0, 0, null, 0)),
                List.of(),
                List.of(node),
                Map.of(JOB, saved),
                List.of(),
                List.of());
        Map<String, Set<String>> labels = new HashMap<>();
        SERIES.matcher(meters.scrape(snapshot))
                .results()
                .forEach(series -> labels.put(
                        series.group(1),
                        LABEL.matcher(series.group(2) == null ? "" : series.group(2))
                                .results()
                                .map(label -> label.group(1))
                                .collect(Collectors.toSet())));
        return labels;
    }

    private static void assertExported(String expression, String legend) {
        Map<String, Set<String>> labelsByMetric = exportedLabelsByMetric();
        List<String> referenced =
                METRIC.matcher(expression).results().map(MatchResult::group).toList();
        assertThat(labelsByMetric.keySet()).containsAll(referenced);
        Matcher label = PLACEHOLDER.matcher(legend);
        while (label.find()) {
            assertThat(referenced)
                    .allSatisfy(metric -> assertThat(labelsByMetric.get(metric)).contains(label.group(1)));
        }
    }

    @Test
    void alertsUseOnlyExportedMetrics() throws IOException {
        String text = Files.readString(KIT.resolve("prometheus-alerts.yml"));
        JsonNode rules = new ObjectMapper(new YAMLFactory()).readTree(text).at("/groups/0/rules");

        assertThat(rules).hasSizeGreaterThan(3);
        for (JsonNode rule : rules) {
            assertThat(rule.path("alert").asText()).startsWith("Steelworks");
            assertThat(rule.path("expr").asText()).isNotBlank();
            assertThat(rule.at("/annotations/description").asText()).isNotBlank();
            assertExported(rule.path("expr").asText(), "");
        }
    }

    @Test
    void theDashboardUsesOnlyExportedMetrics() throws IOException {
        String text = Files.readString(KIT.resolve("grafana-dashboard.json"));
        Set<Integer> ids = new TreeSet<>();
        for (JsonNode panel : new ObjectMapper().readTree(text).path("panels")) {
            assertThat(ids.add(panel.path("id").asInt())).isTrue();
            if (!panel.path("type").asText().equals("row")) {
                String expression = panel.at("/targets/0/expr").asText();
                assertThat(expression).contains("steel_");
                assertExported(expression, panel.at("/targets/0/legendFormat").asText());
            }
        }
    }

    /** Without honor_labels, Prometheus replaces our {@code job} label with the name of the scrape job. */
    @Test
    void shouldPreserveTheJobLabelInPrometheus() throws IOException {
        JsonNode config = new ObjectMapper(new YAMLFactory()).readTree(Files.readString(KIT.resolve("prometheus.yml")));

        assertThat(config.at("/scrape_configs/0/honor_labels").asBoolean()).isTrue();
    }

    /** With systemd's default, OOMPolicy=stop, the whole unit stops when the OOM killer kills one of its processes. */
    @Test
    void shouldKeepTheSystemdUnitRunningAfterAWorkerOomKill() throws IOException {
        assertThat(Files.readAllLines(KIT.resolve("steel-node.service"))).contains("OOMPolicy=continue");
    }

    @Test
    void shouldCreateTheJoinFileDirectoryInTheInstallInstructions() throws IOException {
        assertThat(KIT.resolve("steel-node.service"))
                .content()
                .containsPattern("install -D .* /etc/steelworks/node.join");
    }

    @Test
    void prometheusCanBeSwitchedToHttps() throws IOException {
        String uncommented =
                Files.readString(KIT.resolve("prometheus.yml")).replaceAll("# (scheme|tls_config):", "$1:");
        JsonNode job = new ObjectMapper(new YAMLFactory()).readTree(uncommented).at("/scrape_configs/0");

        assertThat(job.path("scheme").asText()).isEqualTo("https");
        assertThat(job.at("/tls_config/ca_file").asText()).endsWith("ca.pem");
    }

    @Test
    void shouldReadTheServicesVariablesFromAnOptionalFile() throws IOException {
        assertThat(Files.readAllLines(KIT.resolve("steel-node.service")))
                .containsSubsequence("[Service]", "EnvironmentFile=-/etc/steelworks/env", "[Install]");
        assertThat(HOME.resolve("docs/guides/installation.md")).content().contains("/etc/steelworks/env");
    }
}
