package org.steelworks.ops.remote.mlflow;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.remote.http.JsonHttp;

/** The calls of MLflow's REST API 2.0 that tracking needs. Each call blocks, and is not retried. */
public final class MlflowClient {
    /** MLflow's limit on the metrics in one request. */
    public static final int MAX_POINTS = 1000;
    /** MLflow's limit on the parameters or tags in one request. */
    private static final int MAX_PAIRS = 100;

    private static final int MAX_MESSAGE_LENGTH = 300;
    private static final Pattern DATABRICKS = Pattern.compile(
            "(?i)https://[^/]+\\.(databricks\\.(com|us|azure\\.(cn|us))|azuredatabricks\\.net)([:/].*)?");

    private final String url;
    private final String workspace;
    private final MlflowCredentials credentials;
    private final JsonHttp http;

    /** @param url the server, without a trailing slash */
    public MlflowClient(String url, Map<String, String> environment) throws IOException {
        Map<String, String> variables = new HashMap<>(environment);
        String authorities = environment.getOrDefault("MLFLOW_TRACKING_SERVER_CERT_PATH", "");
        if (!authorities.isBlank()) {
            variables.put("REQUESTS_CA_BUNDLE", authorities);
        }
        this.url = url;
        this.credentials = new MlflowCredentials(environment);
        this.workspace = environment.getOrDefault("MLFLOW_WORKSPACE", "").strip();
        if (!workspace.matches("\\p{Graph}*")) {
            throw new IOException("MLFLOW_WORKSPACE contains spaces or characters outside ASCII: check the name");
        }
        this.http = new JsonHttp(variables, workspace.isEmpty() ? Map.of() : Map.of("X-MLFLOW-WORKSPACE", workspace));
    }

    /** Returns an experiment's ID, and creates the experiment if it is missing. */
    public String experiment(String name) throws IOException {
        try {
            return findOrCreateExperiment(name);
        } catch (HttpFailure e) {
            requireCode(e, "INVALID_PARAMETER_VALUE");
            throw e.withDetail(
                    ": check track.experiment; Databricks needs an absolute path, such as /Shared/steelworks");
        }
    }

    private String findOrCreateExperiment(String name) throws IOException {
        try {
            return existingExperiment(name);
        } catch (HttpFailure e) {
            requireCode(e, "RESOURCE_DOES_NOT_EXIST");
        }
        try {
            send("experiments/create", Map.of("name", name));
        } catch (HttpFailure e) {
            requireCode(e, "RESOURCE_ALREADY_EXISTS");
        }
        return existingExperiment(name);
    }

    private String existingExperiment(String name) throws IOException {
        return require(send("experiments/get-by-name?experiment_name=" + encode(name), null)
                        .path("experiment"))
                .path("experiment_id")
                .asText();
    }

    private static void requireCode(HttpFailure failure, String code) throws HttpFailure {
        if (!failure.body().path("error_code").asText().equals(code)) {
            throw failure;
        }
    }

    /** Finds a run by a tag, also among the deleted runs. The tag and its value must not contain quotes. */
    public Optional<MlflowRun> find(String experimentId, String tag, String value) throws IOException {
        JsonNode found = send(
                "runs/search",
                Map.of(
                        "experiment_ids",
                        List.of(experimentId),
                        "filter",
                        "tags.`" + tag + "` = '" + value + "'",
                        "run_view_type",
                        "ALL",
                        "max_results",
                        1));
        return Optional.ofNullable(found.path("runs").get(0)).map(MlflowRun::of);
    }

    public MlflowRun create(String experimentId, String name, long startMs, Map<String, String> tags)
            throws IOException {
        return run(send(
                "runs/create",
                Map.of("experiment_id", experimentId, "run_name", name, "start_time", startMs, "tags", pairs(tags))));
    }

    public MlflowRun get(String runId) throws IOException {
        return run(send("runs/get?run_id=" + encode(runId), null));
    }

    /** Adds parameters. MLflow refuses to change an existing one. */
    public void logParams(String runId, Map<String, String> params) throws IOException {
        log(runId, "params", pairs(params), MAX_PAIRS);
    }

    public void setTags(String runId, Map<String, String> tags) throws IOException {
        log(runId, "tags", pairs(tags), MAX_PAIRS);
    }

    public void logMetrics(String runId, List<MlflowRun.Point> points) throws IOException {
        log(runId, "metrics", points, MAX_POINTS);
    }

    private void log(String runId, String field, List<?> items, int limit) throws IOException {
        for (int from = 0; from < items.size(); from += limit) {
            send(
                    "runs/log-batch",
                    Map.of("run_id", runId, field, items.subList(from, Math.min(items.size(), from + limit))));
        }
    }

    /** @param endMs 0 for a run that has not ended */
    public void setStatus(String runId, String status, long endMs) throws IOException {
        send("runs/update", Map.of("run_id", runId, "status", status, "end_time", endMs));
    }

    /** The address of a run's page. */
    public String page(MlflowRun run) {
        String experiments = DATABRICKS.matcher(url).matches() ? "/ml/experiments/" : "/#/experiments/";
        String query = workspace.isEmpty() || workspace.equals("default") ? "" : "?workspace=" + encode(workspace);
        return url + experiments + encode(run.experimentId()) + "/runs/" + encode(run.id()) + query;
    }

    /** Sends a POST, or a GET if {@code body} is null. */
    private JsonNode send(String path, Map<String, Object> body) throws IOException {
        URI address = URI.create(url + "/api/2.0/mlflow/" + path);
        try {
            return require(
                    body == null
                            ? http.send("GET", address, credentials.authorization(), null)
                            : http.send("POST", address, credentials.authorization(), JSON.valueToTree(body)));
        } catch (HttpFailure e) {
            throw e.withDetail(detail(e));
        }
    }

    private String detail(HttpFailure failure) {
        if (failure.status() == 401 || failure.status() == 403) {
            return ": check MLFLOW_TRACKING_TOKEN, or MLFLOW_TRACKING_USERNAME and MLFLOW_TRACKING_PASSWORD"
                    + (failure.status() == 403 ? ", and the server's --allowed-hosts" : "");
        }
        String message = failure.body().path("message").asText();
        if (message.isEmpty() || credentials.appearIn(message)) {
            return failure.isTemporary() ? "" : ": check track.mlflow";
        }
        return " ("
                + message.substring(0, Math.min(message.length(), MAX_MESSAGE_LENGTH))
                        .replaceAll("\\p{Cc}", " ") + ")";
    }

    private MlflowRun run(JsonNode response) throws IOException {
        return MlflowRun.of(require(response.path("run")));
    }

    private JsonNode require(JsonNode object) throws IOException {
        if (!object.isObject()) {
            throw new IOException(url + " does not answer like an MLflow server: check track.mlflow");
        }
        return object;
    }

    private static List<Map<String, String>> pairs(Map<String, String> values) {
        return values.entrySet().stream()
                .map(pair -> Map.of("key", pair.getKey(), "value", pair.getValue()))
                .toList();
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
