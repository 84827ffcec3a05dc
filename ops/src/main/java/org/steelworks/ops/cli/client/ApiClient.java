package org.steelworks.ops.cli.client;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.curves.StepMetricsJson;
import org.steelworks.ops.run.files.UploadId;

/**
 * A blocking client for the cluster's HTTP API. It waits at most a minute without progress for each control node.
 *
 * <p>Every error is a {@link CommandFailure} whose exit code gives the cause, such as an unreachable cluster, a
 * rejected token or an unknown job.
 */
public final class ApiClient {
    static final String UPLOADS = "/api/v1/uploads";

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);
    private static final int PAGE_SIZE = 200;
    private static final String IDEMPOTENCY_HEADER = "Idempotency-Key";
    private static final String TOKENS = "/api/v1/tokens";

    /** Conflicts that the user can fix with different arguments, unlike conflicts with a job's state. */
    private static final Set<String> USAGE_CONFLICTS =
            Set.of(JobAnswer.Cause.KEY_REUSED.errorCode(), JobAnswer.Cause.FOLDER_IN_USE.errorCode());

    /** The other control nodes, in the order to try when the current one does not respond. */
    private final Deque<URI> addresses;

    private URI currentNode;
    private final UserToken.ResolvedToken token;
    private final HttpClient http;

    /** @param sslContext the TLS context for an HTTPS cluster, or null for Java's default trust store */
    public ApiClient(URI currentNode, UserToken.ResolvedToken token, SSLContext sslContext) {
        this(List.of(currentNode), token, sslContext);
    }

    /** Creates a client that fails over between control nodes. Any of them can serve any request. */
    ApiClient(List<URI> addresses, UserToken.ResolvedToken token, SSLContext sslContext) {
        this.addresses = new ArrayDeque<>(addresses);
        this.currentNode = this.addresses.remove();
        this.token = token;
        HttpClient.Builder client =
                HttpClient.newBuilder().connectTimeout(CONNECT_TIMEOUT).version(HttpClient.Version.HTTP_1_1);
        this.http = sslContext == null
                ? client.build()
                : client.sslContext(sslContext).build();
    }

    /** Returns the cluster's members, workers and jobs. */
    public JsonNode status() {
        return get("/api/v1/status");
    }

    public JsonNode job(String id) {
        return json(send(request(path(id, "")).GET()));
    }

    /** Returns all jobs, following pagination. */
    List<JsonNode> jobs() {
        List<JsonNode> jobs = new ArrayList<>();
        String after = "";
        while (true) {
            JsonNode page =
                    json(send(request("/api/v1/jobs?limit=" + PAGE_SIZE + after).GET()));
            page.path("jobs").forEach(jobs::add);
            if (!page.path("next").isTextual()) {
                return jobs;
            }
            after = "&after=" + urlEncode(page.path("next").textValue());
        }
    }

    /** @param key the idempotency key, or null; submitting again with the same key returns the first job */
    public JsonNode submit(ObjectNode body, String key) {
        return json(send(submission(body, key)));
    }

    private HttpRequest.Builder submission(ObjectNode body, String key) {
        HttpRequest.Builder request = request("/api/v1/jobs");
        if (key != null) {
            // header values must be printable ASCII
            request.header(IDEMPOTENCY_HEADER, key.matches("[ -~]*") ? key : urlEncode(key));
        }
        return post(request, body);
    }

    /** Asks whether this many jobs like the given one would be accepted, and fails if not. Creates no job. */
    void trySubmit(ObjectNode body, String key, int jobs) {
        send(submission(body.deepCopy().put("trial", jobs), key));
    }

    /** Returns the jobs of a group, and fails if it has none. */
    public List<JsonNode> group(String name) {
        List<JsonNode> jobs = jobs().stream()
                .filter(job -> name.equals(job.path("group").textValue()))
                .toList();
        if (jobs.isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    "there is no group '" + name + "'; steel jobs --csv lists the group of each job");
        }
        return jobs;
    }

    /** Returns the text of each key of a job's recipe. */
    public Map<String, String> recipeValues(String id) {
        Map<String, String> values = new LinkedHashMap<>();
        get(path(id, "/recipe"))
                .path("values")
                .properties()
                .forEach(value -> values.put(value.getKey(), value.getValue().asText()));
        return values;
    }

    /** Returns a run's metrics, downsampled if it has many steps. */
    public List<StepMetrics> metrics(String id) throws IOException {
        List<StepMetrics> steps = new ArrayList<>();
        for (JsonNode point : get(path(id, "/metrics")).path("points")) {
            steps.add(StepMetricsJson.parse(point));
        }
        return steps;
    }

    /** Applies an action to a job, such as stop, resume, scale or priority. */
    public JsonNode change(String id, String action, ObjectNode body) {
        return json(send(post(request(path(id, "/" + action)), body)));
    }

    /** Drains a node's workers from their runs, or returns them to service. */
    JsonNode drain(String node, boolean drained) {
        return json(send(
                post(request(nodePath(node) + "/drain"), JSON.createObjectNode().put("drained", drained))));
    }

    /** Excludes one worker from all runs, or returns it to service. The reason may be null. */
    JsonNode drain(WorkerId worker, boolean drained, String reason) {
        String path = "/api/v1/workers/" + requireValidName(worker.node(), "node", "status") + "%2Fw" + worker.slot();
        return json(send(post(
                request(path + "/drain"),
                JSON.createObjectNode()
                        .put("drained", drained)
                        .put("reason", Objects.requireNonNullElse(reason, "")))));
    }

    /** Stops listing a lost node. */
    JsonNode dismiss(String node) {
        return json(send(post(request(nodePath(node) + "/dismiss"), JSON.createObjectNode())));
    }

    /**
     * Starts a change to a job's data.
     *
     * @param resource {@code data} or {@code mixture}
     * @return the result or, if the change takes longer than 2 s, its status with the path to poll in the "place" field
     */
    JsonNode changeData(String id, String resource, ObjectNode body) {
        HttpResponse<byte[]> response =
                send(post(request(path(id, "/" + resource)), body).header("Prefer", "respond-async, wait=2"));
        JsonNode result = json(response);
        return result.has("state")
                ? ((ObjectNode) result)
                        .put("place", response.headers().firstValue("Location").orElse(""))
                : result;
    }

    /** Sends a GET request to the given API path, and returns the JSON response. */
    JsonNode get(String path) {
        return json(send(request(path).GET()));
    }

    /** Removes a finished job from the job list. */
    JsonNode delete(String id, boolean files) {
        return json(send(request(path(id, files ? "?files=true" : "")).DELETE()));
    }

    /** Lists the valid tokens. */
    JsonNode tokens() {
        return json(send(request(TOKENS).GET()));
    }

    JsonNode createToken(ObjectNode body) {
        return json(send(post(request(TOKENS), body)));
    }

    JsonNode revokeToken(String id) {
        return json(send(request(TOKENS + "/" + requireValidName(id, "token", "token ls"))
                .DELETE()));
    }

    /**
     * Asks whether this token's jobs can read a path without an upload. The response describes the files at that path
     * on the cluster.
     */
    JsonNode checkRemotePath(Path path, String identity) {
        return get(UPLOADS + "/in-place?identity=" + identity + "&path=" + urlEncode(path.toString()));
    }

    JsonNode removeUpload(String id) {
        if (!UploadId.isId(id)) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND, "there is no upload '" + id + "'; steel uploads ls lists them");
        }
        return json(send(request(UPLOADS + "/" + id).DELETE()));
    }

    /**
     * Streams a request body, with no time limit while it makes progress. If the control node does not respond, the
     * call fails and the next call uses the next node.
     */
    JsonNode stream(String method, String path, CountingRequestBody body) {
        try {
            return json(sendToCurrentNode(request(path).method(method, body.publisher()), body::bytesSent));
        } catch (CommandFailure failure) {
            if (failure.getCause() instanceof IOException || failure.getCause() instanceof TimeoutException) {
                nextNode();
            }
            throw failure;
        }
    }

    /**
     * Starts downloading a job's archive, with a one-minute read timeout and no overall timeout. If the control node
     * does not respond, the call fails and the next call uses the next node.
     *
     * @return a connection with the status 200, 202 or 412
     */
    HttpURLConnection download(String id, String query) {
        try {
            // unlike HttpClient, this class has a timeout for reads
            HttpURLConnection connection = (HttpURLConnection) URI.create(currentNode + path(id, "/download?" + query))
                    .toURL()
                    .openConnection();
            if (connection instanceof HttpsURLConnection secure) {
                secure.setSSLSocketFactory(http.sslContext().getSocketFactory());
            }
            connection.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
            connection.setReadTimeout((int) RESPONSE_TIMEOUT.toMillis());
            connection.setInstanceFollowRedirects(false);
            connection.setRequestProperty("Accept", "*/*");
            connection.setRequestProperty("Authorization", "Bearer " + token.token());
            int status = connection.getResponseCode();
            if (status == 200 || status == 202 || status == 412) {
                return connection;
            }
            if (status >= 500) {
                nextNode();
            }
            throw httpFailure(status, problem(connection));
        } catch (IOException e) {
            CommandFailure failure = unreachable(reason(e), e);
            nextNode();
            throw failure;
        }
    }

    private static JsonNode problem(HttpURLConnection connection) {
        try (InputStream body = connection.getErrorStream()) {
            return body == null ? JSON.createObjectNode() : JSON.readTree(body);
        } catch (IOException invalidBody) {
            return JSON.createObjectNode();
        }
    }

    private void nextNode() {
        addresses.add(currentNode);
        currentNode = addresses.remove();
    }

    /** Returns up to about 1 MiB of a job's log, starting at a byte offset. */
    byte[] log(String id, long offset) {
        return send(request(path(id, "/logs?offset=" + offset)).GET()).body();
    }

    private static String path(String id, String rest) {
        return "/api/v1/jobs/" + requireValidName(id, "job", "jobs") + rest;
    }

    private static String nodePath(String node) {
        return "/api/v1/nodes/" + requireValidName(node, "node", "status");
    }
    /** Rejects an invalid name, so that it never becomes part of a URL path. */
    private static String requireValidName(String name, String kind, String listCommand) {
        if (!name.matches("[a-z0-9-]{1,64}")) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    "there is no " + kind + " '" + name + "'; steel " + listCommand + " lists them");
        }
        return name;
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(currentNode + path))
                .header("Authorization", "Bearer " + token.token());
    }

    private static HttpRequest.Builder post(HttpRequest.Builder request, ObjectNode body) {
        return request.header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body.toString(), StandardCharsets.UTF_8));
    }

    private HttpResponse<byte[]> send(HttpRequest.Builder request) {
        boolean isGet = request.build().method().equals("GET");
        boolean idempotent = isGet
                || request.build().headers().firstValue(IDEMPOTENCY_HEADER).isPresent();
        // a GET tries each node twice: first with a short timeout, then with a long one, in case all are just busy
        int otherNodes = addresses.size();
        for (int retriesLeft = isGet && otherNodes > 0 ? 2 * otherNodes + 1 : otherNodes;
                retriesLeft > 0;
                retriesLeft--) {
            try {
                return sendToCurrentNode(
                        request.timeout(retriesLeft > otherNodes ? CONNECT_TIMEOUT : RESPONSE_TIMEOUT), () -> 0);
            } catch (CommandFailure failure) {
                Throwable cause = failure.getCause();
                // a request that never connected had no effect, so it is safe to retry
                boolean unsent = cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException;
                boolean unanswered = cause instanceof IOException || cause instanceof TimeoutException;
                if (!unsent && !(idempotent && unanswered)) {
                    throw failure;
                }
                String path = request.build()
                        .uri()
                        .toString()
                        .substring(currentNode.toString().length());
                nextNode();
                request.uri(URI.create(currentNode + path));
            }
        }
        return sendToCurrentNode(request.timeout(RESPONSE_TIMEOUT), () -> 0);
    }

    /** Waits for the response. Times out if {@code progress} does not change for {@link #RESPONSE_TIMEOUT}. */
    private static <T> T awaitWithProgress(CompletableFuture<T> future, LongSupplier progress)
            throws ExecutionException, InterruptedException, TimeoutException {
        long lastProgress = progress.getAsLong();
        for (long idleSeconds = 1; ; idleSeconds++) {
            try {
                return future.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                long currentProgress = progress.getAsLong();
                if (currentProgress != lastProgress) {
                    lastProgress = currentProgress;
                    idleSeconds = 0;
                } else if (idleSeconds >= RESPONSE_TIMEOUT.toSeconds()) {
                    throw e;
                }
            }
        }
    }

    private HttpResponse<byte[]> sendToCurrentNode(HttpRequest.Builder request, LongSupplier progress) {
        CompletableFuture<HttpResponse<byte[]>> future = http.sendAsync(request.build(), BodyHandlers.ofByteArray());
        try {
            HttpResponse<byte[]> response = awaitWithProgress(future, progress);
            if (response.statusCode() / 100 != 2) {
                throw httpFailure(response);
            }
            return response;
        } catch (ExecutionException e) {
            throw unreachable(reason(e.getCause()), e.getCause());
        } catch (TimeoutException e) {
            future.cancel(true);
            throw unreachable("no answer within " + RESPONSE_TIMEOUT.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            future.cancel(true);
            Thread.currentThread().interrupt();
            throw new CommandFailure(CommandFailure.INTERRUPTED, "interrupted while waiting for the cluster", e);
        }
    }

    private static String reason(Throwable cause) {
        if (cause instanceof ConnectException) {
            return "nothing listens there";
        }
        if (cause instanceof SSLHandshakeException) {
            return String.valueOf(cause.getMessage()).contains("PKIX")
                    ? "its certificate is not signed by a trusted authority: set --ca FILE or STEEL_CA to a copy of"
                            + " ca.pem from the control node's folder"
                    : "the TLS connection failed: " + cause.getMessage();
        }
        if (cause instanceof HttpTimeoutException) {
            return "the request timed out";
        }
        return cause.getMessage() == null ? cause.toString() : cause.getMessage();
    }

    private CommandFailure unreachable(String reason, Throwable cause) {
        return new CommandFailure(
                CommandFailure.UNREACHABLE,
                "no cluster answers at " + currentNode + " (" + reason
                        + "): start one with steel up, or name another with --cluster URL",
                cause);
    }

    private CommandFailure httpFailure(HttpResponse<byte[]> response) {
        int status = response.statusCode();
        JsonNode problem;
        try {
            problem = json(response);
        } catch (CommandFailure invalidBody) {
            problem = JSON.createObjectNode();
        }
        return httpFailure(status, problem);
    }

    /** Converts an HTTP error status and its problem JSON to a command failure. */
    CommandFailure httpFailure(int status, JsonNode problem) {
        String detail = problem.path("detail").asText("HTTP status " + status);
        String hint = problem.path("hint").asText("");
        if (status == 401) {
            detail = "the cluster at " + currentNode + " does not know the token of " + token.origin();
            hint = "Set STEEL_TOKEN, or give --token-file FILE: steel up prints the file's name";
        }
        String code = problem.path("code").asText("");
        return new CommandFailure(
                exitCode(status, code),
                detail + (code.isEmpty() ? "" : " [" + code + "]") + (hint.isEmpty() ? "" : ". " + hint));
    }

    private static int exitCode(int status, String code) {
        if (USAGE_CONFLICTS.contains(code)) {
            return CommandFailure.USAGE;
        }
        return switch (status) {
            case 400, 413, 422 -> CommandFailure.USAGE;
            case 401, 403 -> CommandFailure.UNAUTHORISED;
            case 404 -> CommandFailure.NOT_FOUND;
            case 502, 503, 504 -> CommandFailure.UNREACHABLE;
            default -> CommandFailure.FAILED;
        };
    }

    private JsonNode json(HttpResponse<byte[]> response) {
        try {
            JsonNode body = JSON.readTree(response.body());
            if (body != null && body.isObject()) {
                return body;
            }
        } catch (IOException e) {
            throw notACluster(e);
        }
        throw notACluster(null);
    }

    private CommandFailure notACluster(Throwable cause) {
        return new CommandFailure(
                CommandFailure.UNREACHABLE,
                "the server at " + currentNode + " is not a Steelworks cluster: check --cluster",
                cause);
    }
}
