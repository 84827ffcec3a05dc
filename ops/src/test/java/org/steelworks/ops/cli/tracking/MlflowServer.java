package org.steelworks.ops.cli.tracking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.remote.http.JsonHttp;

/** A real MLflow server on loopback, which keeps its port and database when it is restarted. */
final class MlflowServer implements AutoCloseable {
    private final Path dir;
    private final int port = FreePort.find();
    private ChildProcess process;

    MlflowServer(Path dir) throws IOException {
        this.dir = dir;
    }

    void start() throws IOException {
        process = ChildProcess.start(new ProcessBuilder(
                        System.getProperty("steel.home") + "/.ci/mlflow-server", dir.toString(), String.valueOf(port))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD));
        await("MLflow starts")
                .atMost(Duration.ofMinutes(10))
                .ignoreExceptions()
                .until(() -> !process.isAlive()
                        || call("experiments/get?experiment_id=0", null).isObject());
        assertThat(process.isAlive()).as(process::stderrTail).isTrue();
    }

    String url() {
        return "http://127.0.0.1:" + port;
    }

    /** Sends a POST, or a GET if {@code body} is null. */
    JsonNode call(String path, Map<String, ?> body) throws IOException {
        return new JsonHttp(Map.of())
                .send(
                        body == null ? "GET" : "POST",
                        URI.create(url() + "/api/2.0/mlflow/" + path),
                        null,
                        body == null ? null : JSON.valueToTree(body));
    }

    /** An experiment's runs, newest first. */
    JsonNode runs(String experiment) throws IOException {
        JsonNode id = call("experiments/get-by-name?experiment_name=" + experiment, null)
                .at("/experiment/experiment_id");
        return call("runs/search", Map.of("experiment_ids", List.of(id))).path("runs");
    }

    /** Every stored step and value of a metric, with duplicates. */
    List<Map.Entry<Long, Double>> history(JsonNode run, String key) throws IOException {
        List<Map.Entry<Long, Double>> points = new ArrayList<>();
        call(
                        "metrics/get-history?max_results=25000&run_id="
                                + run.at("/info/run_id").asText() + "&metric_key=" + key,
                        null)
                .path("metrics")
                .forEach(point -> points.add(Map.entry(
                        point.path("step").asLong(), point.path("value").asDouble())));
        points.sort(Map.Entry.comparingByKey());
        return points;
    }

    /** @param list {@code params} or {@code tags} */
    static Map<String, String> pairs(JsonNode run, String list) {
        Map<String, String> pairs = new HashMap<>();
        run.path("data")
                .path(list)
                .forEach(pair ->
                        pairs.put(pair.path("key").asText(), pair.path("value").asText()));
        return pairs;
    }

    /** Kills the server. */
    @Override
    public void close() throws IOException {
        process.kill();
        process.waitFor();
    }
}
