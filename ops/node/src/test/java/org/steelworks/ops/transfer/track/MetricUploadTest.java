package org.steelworks.ops.transfer.track;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.ops.remote.mlflow.MlflowClient;
import org.steelworks.ops.remote.mlflow.MlflowRun;

/** MLflow refuses a request with more than 1,000 points, or more than 100 parameters or tags. */
@Timeout(60)
class MetricUploadTest {
    private final List<JsonNode> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private MlflowClient client;

    @TempDir
    private Path dir;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/api/2.0/mlflow/runs/log-batch", exchange -> {
            try (exchange) {
                requests.add(JSON.readTree(exchange.getRequestBody()));
                exchange.sendResponseHeaders(200, 2);
                exchange.getResponseBody().write("{}".getBytes(StandardCharsets.UTF_8));
            }
        });
        server.start();
        client = new MlflowClient("http://127.0.0.1:" + server.getAddress().getPort(), Map.of("HOME", dir.toString()));
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private List<JsonNode> received(String field, int limit) {
        List<JsonNode> items = new ArrayList<>();
        for (JsonNode request : requests) {
            assertThat(request.path(field).size()).isLessThanOrEqualTo(limit);
            request.path(field).forEach(items::add);
        }
        return items;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 700})
    void shouldSendEachMissingPointOnceAndKeepItsStepInOneRequest(int storedSteps) throws IOException {
        StringBuilder lines = new StringBuilder();
        List<MlflowRun.Point> expected = new ArrayList<>();
        Map<String, MlflowRun.Point> latest = new HashMap<>();
        for (int step = 1; step <= 1800; step++) {
            lines.append("{\"step\":" + step + ",\"loss\":" + 1.0 / step + ",\"seconds\":2,\"tokens_total\":" + 8 * step
                    + "}\n");
            List<MlflowRun.Point> points = List.of(
                    new MlflowRun.Point("loss", 1.0 / step, 2000L * step, step),
                    new MlflowRun.Point("seconds", 2, 2000L * step, step),
                    new MlflowRun.Point("tokens_total", 8.0 * step, 2000L * step, step));
            points.forEach(step <= storedSteps ? point -> latest.put(point.key(), point) : expected::add);
        }
        MlflowRun run = new MlflowRun("r1", "7", "RUNNING", 0, false, Map.of(), Map.of(), latest);

        new MetricUpload(client, run, 0).send(Files.writeString(dir.resolve("metrics.jsonl"), lines), step -> {});

        assertThat(received("metrics", 1000).stream()
                        .map(point -> JSON.convertValue(point, MlflowRun.Point.class))
                        .sorted(Comparator.comparingLong(MlflowRun.Point::step).thenComparing(MlflowRun.Point::key))
                        .toList())
                .isEqualTo(expected);
        assertThat(requests).allMatch(request -> request.path("metrics").size() % 3 == 0);
    }

    @Test
    void shouldSendLongListsInBatches() throws IOException {
        Map<String, String> pairs = new TreeMap<>();
        IntStream.range(0, 307).forEach(i -> pairs.put("key" + i, "value" + i));

        client.logParams("r1", pairs);
        client.setTags("r1", pairs);
        client.logMetrics(
                "r1",
                IntStream.range(0, 3007)
                        .mapToObj(i -> new MlflowRun.Point("loss", 1, 0, i))
                        .toList());

        for (String field : List.of("params", "tags")) {
            assertThat(received(field, 100).stream()
                            .map(pair -> Map.entry(
                                    pair.path("key").asText(),
                                    pair.path("value").asText()))
                            .toList())
                    .isEqualTo(List.copyOf(pairs.entrySet()));
        }
        assertThat(received("metrics", 1000).stream()
                        .map(point -> point.path("step").asInt())
                        .toList())
                .isEqualTo(IntStream.range(0, 3007).boxed().toList());
    }
}
