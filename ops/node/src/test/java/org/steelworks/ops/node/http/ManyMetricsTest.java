package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.RunRequest;

class ManyMetricsTest {
    @Test
    void shouldSayThatMetricsAreOmitted(@TempDir Path folder) throws Exception {
        try (RunningServer server = new RunningServer(folder)) {
            server.scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 1)));
            RunRequest run = server.start("run", null);
            String api = "/api/v1/jobs/" + run.job();
            String page = "/ui/runs/" + run.job();
            await().atMost(Duration.ofSeconds(20)).until(() -> server.get(page).statusCode() == 200);
            assertThat(server.get(page).body()).doesNotContain("too many metrics");

            String many =
                    IntStream.range(0, 300).mapToObj(i -> ",\"<m>" + i + "\":1").collect(Collectors.joining());
            Files.writeString(run.dir().resolve("metrics.jsonl"), "{\"step\":1" + many + ",\"loss\":2.5}\n");

            JsonNode body = JSON.readTree(server.get(api + "/curves").body());
            assertThat(body.at("/curves/loss/value/0").asDouble()).isEqualTo(2.5);
            assertThat(body.path("omitted_metrics")).hasSize(10);
            assertThat(server.get(page).body())
                    .contains("has too many metrics", "among them &lt;m&gt;")
                    .doesNotContain("<m>");
            assertThat(server.get(api + "/metrics.jsonl").body()).contains("<m>299");
        }
    }
}
