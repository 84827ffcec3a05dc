package org.steelworks.ops.cli.client;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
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
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocketFactory;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.node.http.ErrorCode;
import org.steelworks.ops.remote.http.HttpConnections;
import org.steelworks.ops.remote.http.ProxyChoice;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.curves.StepMetricsJson;
import org.steelworks.ops.run.identity.UploadId;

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
    private final HttpConnections connections;

    public ApiClient(URI currentNode, UserToken.ResolvedToken token) {
        this(List.of(currentNode), token, null, System.getenv());
    }

    /**
     * Creates a client that fails over between control nodes. Any of them can serve any request.
     *
     * @param trust the sockets for an HTTPS cluster, or null for Java's default trust store
     * @param environment the variables that name proxies
     */
    ApiClient(
            List<URI> addresses,
            UserToken.ResolvedToken token,
            SSLSocketFactory trust,
            Map<String, String> environment) {
        this.addresses = new ArrayDeque<>(addresses);
        this.currentNode = this.addresses.remove();
        this.token = token;
        this.connections = new HttpConnections(environment, RESPONSE_TIMEOUT, trust);
    }

    /** Returns the cluster's members, workers and jobs. */
    public JsonNode status() {
        return get("/api/v1/status");
    }

    public JsonNode job(String id) {
        return get(path(id, ""));
    }

    /** Returns all jobs, following pagination. */
    List<JsonNode> jobs() {
        List<JsonNode> jobs = new ArrayList<>();
        String after = "";
        while (true) {
            JsonNode page = get("/api/v1/jobs?limit=" + PAGE_SIZE + after);
            page.path("jobs").forEach(jobs::add);
            if (!page.path("next").isTextual()) {
                return jobs;
            }
            after = "&after=" + urlEncode(page.path("next").textValue());
        }
    }

    /** @param key the idempotency key, or null; submitting again with the same key returns the first job */
    public JsonNode submit(ObjectNode body, String key) {
        return json(postJob(body, key));
    }

    private ApiExchange.Response postJob(ObjectNode body, String key) {
        // header values must be printable ASCII
        return post(
                "/api/v1/jobs",
                body,
                key == null ? Map.of() : Map.of(IDEMPOTENCY_HEADER, key.matches("[ -~]*") ? key : urlEncode(key)));
    }

    /** Asks whether this many jobs like the given one would be accepted, and fails if not. Creates no job. */
    void trySubmit(ObjectNode body, String key, int jobs) {
        postJob(body.deepCopy().put("trial", jobs), key);
    }

    /**
     * Fails if the cluster forbids this token a reward command or an environment. Any other failure, such as that of an
     * earlier release without the route, leaves the decision to the submission.
     */
    public void requireAccess(List<RecipeResource> resources) {
        ObjectNode body = JSON.createObjectNode();
        for (RecipeResource resource : resources) {
            if (resource instanceof RecipeResource.Program program) {
                program.resolvedArguments().forEach(body.putArray("reward_command")::add);
            } else if (resource instanceof RecipeResource.Environment environment) {
                body.put("environment", environment.url());
            }
        }
        if (body.isEmpty()) {
            return;
        }
        try {
            post("/api/v1/access/check", body, Map.of());
        } catch (CommandFailure e) {
            if (String.valueOf(e.getMessage()).contains("[" + ErrorCode.FORBIDDEN.number() + "]")) {
                throw e;
            }
        }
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

    /** Whether the cluster's release computes reports. An earlier one refuses their recipe keys. */
    public boolean hasReports() {
        return get("/api/v1/openapi.json").path("paths").has("/api/v1/jobs/{id}/report");
    }

    /** Returns the report of a job that has succeeded. */
    public JsonNode report(String id) {
        return get(path(id, "/report"));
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
        return post(path(id, "/" + action), body);
    }

    /** Drains a node's workers from their runs, or returns them to service. */
    JsonNode drain(String node, boolean drained) {
        return post(nodePath(node) + "/drain", JSON.createObjectNode().put("drained", drained));
    }

    /** Excludes one worker from all runs, or returns it to service. The reason may be null. */
    JsonNode drain(WorkerId worker, boolean drained, String reason) {
        String path = "/api/v1/workers/" + requireValidName(worker.node(), "node", "status") + "%2Fw" + worker.slot();
        return post(
                path + "/drain",
                JSON.createObjectNode().put("drained", drained).put("reason", Objects.requireNonNullElse(reason, "")));
    }

    /** Acknowledges alerts, or opens them again. */
    JsonNode acknowledge(List<String> ids, boolean acknowledged) {
        ObjectNode body = JSON.createObjectNode().put("acknowledged", acknowledged);
        ids.forEach(body.putArray("ids")::add);
        return post("/api/v1/alerts/acknowledge", body);
    }

    /** Stops listing a lost node. */
    JsonNode dismiss(String node) {
        return post(nodePath(node) + "/dismiss", JSON.createObjectNode());
    }

    /**
     * Starts a change to a job's data.
     *
     * @param resource {@code data} or {@code mixture}
     * @return the result or, if the change takes longer than 2 s, its status with the path to poll in the "place" field
     */
    JsonNode changeData(String id, String resource, ObjectNode body) {
        ApiExchange.Response response = post(path(id, "/" + resource), body, Map.of("Prefer", "respond-async, wait=2"));
        JsonNode result = json(response);
        return result.has("state") ? ((ObjectNode) result).put("place", response.location()) : result;
    }

    /** Sends a GET request to the given API path, and returns the JSON response. */
    JsonNode get(String path) {
        return json(send("GET", path));
    }

    /** Removes a finished job from the job list. */
    JsonNode delete(String id, boolean files) {
        return json(send("DELETE", path(id, files ? "?files=true" : "")));
    }

    /** Lists the valid tokens. */
    JsonNode tokens() {
        return get(TOKENS);
    }

    JsonNode createToken(ObjectNode body) {
        return post(TOKENS, body);
    }

    JsonNode revokeToken(String id, boolean keepsJobs) {
        return json(send(
                "DELETE",
                TOKENS + "/" + requireValidName(id, "token", "token ls") + (keepsJobs ? "?keep_jobs=true" : "")));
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
        return json(send("DELETE", UPLOADS + "/" + id));
    }

    /**
     * Streams a request body, with no time limit while it makes progress. If the control node does not respond, the
     * call fails and the next call uses the next node.
     */
    JsonNode stream(String method, String path, CountingRequestBody body) {
        try {
            HttpURLConnection connection = open(method, path, RESPONSE_TIMEOUT);
            connection.setRequestProperty("Content-Type", "application/octet-stream");
            return json(exchange(connection, body));
        } catch (IOException e) {
            throw failOver(e);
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
            HttpURLConnection connection = open("GET", path(id, "/download?" + query), RESPONSE_TIMEOUT);
            int status = connection.getResponseCode();
            if (status == 200 || status == 202 || status == 412) {
                return connection;
            }
            try (InputStream body = HttpConnections.body(connection)) {
                CommandFailure failure = httpFailure(status, body.readAllBytes());
                if (status >= 500) {
                    nextNode();
                }
                throw failure;
            }
        } catch (IOException e) {
            throw failOver(e);
        }
    }

    /** Describes the failure of the current node, and selects the next node. */
    private CommandFailure failOver(IOException cause) {
        CommandFailure failure = unreachable(cause);
        nextNode();
        return failure;
    }

    private void nextNode() {
        addresses.add(currentNode);
        currentNode = addresses.remove();
    }

    /** Returns the page of a job's events that starts at a byte offset. */
    JsonNode events(String id, long offset) {
        return get(path(id, "/events?offset=" + offset));
    }

    /** Returns up to about 1 MiB of a job's log, starting at a byte offset. */
    byte[] log(String id, long offset) {
        return send("GET", path(id, "/logs?offset=" + offset)).body();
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

    private JsonNode post(String path, ObjectNode body) {
        return json(post(path, body, Map.of()));
    }

    private ApiExchange.Response post(String path, ObjectNode body, Map<String, String> headers) {
        return send("POST", path, body.toString().getBytes(StandardCharsets.UTF_8), headers);
    }

    private ApiExchange.Response send(String method, String path) {
        return send(method, path, new byte[0], Map.of());
    }

    private ApiExchange.Response send(String method, String path, byte[] json, Map<String, String> headers) {
        boolean isGet = method.equals("GET");
        boolean idempotent = isGet || headers.containsKey(IDEMPOTENCY_HEADER);
        // a GET tries each node twice: first with a short timeout, then with a long one, in case all are just busy
        int otherNodes = addresses.size();
        for (int retriesLeft = isGet && otherNodes > 0 ? 2 * otherNodes + 1 : otherNodes; ; retriesLeft--) {
            try {
                HttpURLConnection connection =
                        open(method, path, retriesLeft > otherNodes ? CONNECT_TIMEOUT : RESPONSE_TIMEOUT);
                headers.forEach(connection::setRequestProperty);
                if (json.length > 0) {
                    connection.setRequestProperty("Content-Type", "application/json");
                }
                return exchange(connection, CountingRequestBody.of(json));
            } catch (IOException e) {
                if (retriesLeft == 0 || !(idempotent || e instanceof ApiExchange.UnsentException)) {
                    throw unreachable(e);
                }
                nextNode();
            }
        }
    }

    private HttpURLConnection open(String method, String path, Duration idleTimeout) throws IOException {
        HttpURLConnection connection = connections.open(URI.create(currentNode + path));
        connection.setRequestMethod(method);
        connection.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
        connection.setReadTimeout((int) idleTimeout.toMillis());
        connection.setRequestProperty("Authorization", "Bearer " + token.token());
        return connection;
    }

    private ApiExchange.Response exchange(HttpURLConnection connection, CountingRequestBody body) throws IOException {
        ApiExchange.Response response = ApiExchange.run(connection, body);
        if (response.status() / 100 != 2) {
            throw httpFailure(response.status(), response.body());
        }
        return response;
    }

    /** The current node's proxy. An invalid proxy variable is a usage error. */
    private ProxyChoice proxy() {
        try {
            return connections.proxy(currentNode);
        } catch (HubException e) {
            throw usage(e);
        }
    }

    private static CommandFailure usage(HubException cause) {
        return new CommandFailure(CommandFailure.USAGE, cause.getMessage(), cause);
    }

    private static String reason(IOException cause) {
        if (cause instanceof ConnectException) {
            return "nothing listens there";
        }
        if (cause instanceof SSLHandshakeException) {
            return String.valueOf(cause.getMessage()).contains("PKIX")
                    ? "its certificate is not signed by a trusted authority: set --ca FILE or STEEL_CA to a copy of"
                            + " ca.pem from the control node's folder"
                    : "the TLS connection failed: " + cause.getMessage();
        }
        return cause instanceof SocketTimeoutException ? "the request timed out" : HttpConnections.cause(cause);
    }

    private CommandFailure unreachable(IOException failure) {
        IOException cause = failure instanceof ApiExchange.UnsentException unsent ? unsent.reason : failure;
        if (HttpConnections.isProxyLoginFailure(cause)) {
            return usage(proxy().loginFailure());
        }
        String throughProxy = proxy().messageSuffix();
        return new CommandFailure(
                CommandFailure.UNREACHABLE,
                "no cluster answers at " + currentNode + throughProxy + " (" + reason(cause) + "): "
                        + (throughProxy.isEmpty() ? "start one with steel up" : "add its host to no_proxy")
                        + ", or name another with --cluster URL",
                cause);
    }

    private CommandFailure httpFailure(int status, byte[] body) {
        if (status == HttpURLConnection.HTTP_PROXY_AUTH) {
            return usage(proxy().loginFailure());
        }
        try {
            return httpFailure(status, JSON.readTree(body));
        } catch (IOException invalidBody) {
            return httpFailure(status, JSON.createObjectNode());
        }
    }

    /** Converts an HTTP error status and its problem JSON to a command failure. */
    CommandFailure httpFailure(int status, JsonNode problem) {
        String detail = problem.path("detail").asText("HTTP status " + status + proxy().messageSuffix());
        String hint = problem.path("hint").asText("");
        String code = problem.path("code").asText("");
        if (status == 401) {
            detail = "the cluster at " + currentNode + " does not know the token of " + token.origin();
            hint =
                    "Give a token of this cluster with --token-file FILE or STEEL_TOKEN: steel up prints the file's name";
            // After a streamed request, the JDK discards the body of this status.
            code = ErrorCode.UNAUTHORISED.number();
        }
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

    private JsonNode json(ApiExchange.Response response) {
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
