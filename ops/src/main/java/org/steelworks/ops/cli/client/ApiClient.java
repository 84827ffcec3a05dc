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
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.files.UploadId;

/**
 * A blocking client for the cluster's HTTP API. It waits at most a minute without progress for each control node.
 *
 * <p>Every error is a {@link CommandFailure} whose exit code gives the cause, such as an unreachable cluster, a
 * rejected token or an unknown job.
 */
public final class ApiClient {
    static final String UPLOADS = "/api/v1/uploads";

    private static final Duration CONNECT = Duration.ofSeconds(5);
    private static final Duration ANSWER = Duration.ofSeconds(60);
    private static final int PAGE = 200;
    private static final String KEY = "Idempotency-Key";
    private static final String TOKENS = "/api/v1/tokens";

    /** Conflicts that the user can fix with different arguments, unlike conflicts with a job's state. */
    private static final Set<String> USAGE_CONFLICTS =
            Set.of(JobAnswer.Cause.KEY_REUSED.number(), JobAnswer.Cause.FOLDER_IN_USE.number());

    /** The other control nodes, in the order to try when the current one does not respond. */
    private final Deque<URI> addresses;

    private URI cluster;
    private final UserToken.Found token;
    private final HttpClient http;

    /** @param trusted the TLS context for an HTTPS cluster, or null for Java's default trust store */
    public ApiClient(URI cluster, UserToken.Found token, SSLContext trusted) {
        this(List.of(cluster), token, trusted);
    }

    /** Creates a client that fails over between control nodes. Any of them can serve any request. */
    ApiClient(List<URI> addresses, UserToken.Found token, SSLContext trusted) {
        this.addresses = new ArrayDeque<>(addresses);
        this.cluster = this.addresses.remove();
        this.token = token;
        HttpClient.Builder client =
                HttpClient.newBuilder().connectTimeout(CONNECT).version(HttpClient.Version.HTTP_1_1);
        this.http =
                trusted == null ? client.build() : client.sslContext(trusted).build();
    }

    /** Returns the cluster's members, workers and jobs. */
    public JsonNode status() {
        return at("/api/v1/status");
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
                    json(send(request("/api/v1/jobs?limit=" + PAGE + after).GET()));
            page.path("jobs").forEach(jobs::add);
            if (!page.path("next").isTextual()) {
                return jobs;
            }
            after = "&after=" + encoded(page.path("next").textValue());
        }
    }

    /** @param key the idempotency key, or null; submitting again with the same key returns the first job */
    public JsonNode submit(ObjectNode body, String key) {
        HttpRequest.Builder request = request("/api/v1/jobs");
        if (key != null) {
            // header values must be printable ASCII
            request.header(KEY, key.matches("[ -~]*") ? key : encoded(key));
        }
        return json(send(post(request, body)));
    }

    /** Applies an action to a job, such as stop, resume, scale or priority. */
    public JsonNode change(String id, String what, ObjectNode body) {
        return json(send(post(request(path(id, "/" + what)), body)));
    }

    /** Drains a node's workers from their runs, or returns them to service. */
    JsonNode drain(String node, boolean drained) {
        return json(send(
                post(request(nodePath(node) + "/drain"), JSON.createObjectNode().put("drained", drained))));
    }

    /** Stops listing a lost node. */
    JsonNode dismiss(String node) {
        return json(send(post(request(nodePath(node) + "/dismiss"), JSON.createObjectNode())));
    }

    /**
     * Starts a change to a job's data.
     *
     * @param what {@code data} or {@code mixture}
     * @return the result or, if the change takes longer than 2 s, its status with the path to poll in the "place" field
     */
    JsonNode changeData(String id, String what, ObjectNode body) {
        HttpResponse<byte[]> answer =
                send(post(request(path(id, "/" + what)), body).header("Prefer", "respond-async, wait=2"));
        JsonNode told = json(answer);
        return told.has("state")
                ? ((ObjectNode) told)
                        .put("place", answer.headers().firstValue("Location").orElse(""))
                : told;
    }

    /** Sends a GET request to the given API path, and returns the JSON response. */
    JsonNode at(String place) {
        return json(send(request(place).GET()));
    }

    /** Removes a finished job from the job list. */
    JsonNode delete(String id) {
        return json(send(request(path(id, "")).DELETE()));
    }

    /** Lists the valid tokens. */
    JsonNode tokens() {
        return json(send(request(TOKENS).GET()));
    }

    JsonNode makeToken(ObjectNode body) {
        return json(send(post(request(TOKENS), body)));
    }

    JsonNode revokeToken(String id) {
        return json(send(request(TOKENS + "/" + known(id, "token", "token ls")).DELETE()));
    }

    /** Whether a job of this token can read a path of the cluster, and what the cluster sees there. */
    JsonNode inPlace(Path path, String identity) {
        return at(UPLOADS + "/in-place?identity=" + identity + "&path=" + encoded(path.toString()));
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
    JsonNode stream(String method, String path, WatchedBody body) {
        try {
            return json(sendHere(request(path).method(method, body.publisher()), body::taken));
        } catch (CommandFailure failure) {
            if (failure.getCause() instanceof IOException || failure.getCause() instanceof TimeoutException) {
                nextNode();
            }
            throw failure;
        }
    }

    /**
     * Starts the download of a job. Each read of the body waits at most a minute; the whole body may take any time. If the
     * control node does not answer, the call fails and the next call asks the next node.
     *
     * @return a connection with the status 200, 202 or 412
     */
    HttpURLConnection download(String id, String query) {
        try {
            // unlike HttpClient, this class has a timeout for reads
            HttpURLConnection connection = (HttpURLConnection)
                    URI.create(cluster + path(id, "/download?" + query)).toURL().openConnection();
            if (connection instanceof HttpsURLConnection secure) {
                secure.setSSLSocketFactory(http.sslContext().getSocketFactory());
            }
            connection.setConnectTimeout((int) CONNECT.toMillis());
            connection.setReadTimeout((int) ANSWER.toMillis());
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
            throw refused(status, problem(connection));
        } catch (IOException e) {
            CommandFailure failure = unreachable(why(e), e);
            nextNode();
            throw failure;
        }
    }

    private static JsonNode problem(HttpURLConnection connection) {
        try (InputStream body = connection.getErrorStream()) {
            return body == null ? JSON.createObjectNode() : JSON.readTree(body);
        } catch (IOException notOurs) {
            return JSON.createObjectNode();
        }
    }

    private void nextNode() {
        addresses.add(cluster);
        cluster = addresses.remove();
    }

    /** Returns up to about 1 MiB of a job's log, starting at a byte offset. */
    byte[] log(String id, long offset) {
        return send(request(path(id, "/logs?offset=" + offset)).GET()).body();
    }

    private static String path(String id, String rest) {
        return "/api/v1/jobs/" + known(id, "job", "jobs") + rest;
    }

    private static String nodePath(String node) {
        return "/api/v1/nodes/" + known(node, "node", "status");
    }
    /** Rejects an invalid name, so that it never becomes part of a URL path. */
    private static String known(String name, String kind, String listing) {
        if (!name.matches("[a-z0-9-]{1,64}")) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    "there is no " + kind + " '" + name + "'; steel " + listing + " lists them");
        }
        return name;
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(cluster + path)).header("Authorization", "Bearer " + token.token());
    }

    private static HttpRequest.Builder post(HttpRequest.Builder request, ObjectNode body) {
        return request.header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body.toString(), StandardCharsets.UTF_8));
    }

    private HttpResponse<byte[]> send(HttpRequest.Builder request) {
        boolean reads = request.build().method().equals("GET");
        boolean repeatable = reads || request.build().headers().firstValue(KEY).isPresent();
        // a GET tries each node twice: first with a short timeout, then with a long one, in case all are just busy
        int others = addresses.size();
        for (int turns = reads && others > 0 ? 2 * others + 1 : others; turns > 0; turns--) {
            try {
                return sendHere(request.timeout(turns > others ? CONNECT : ANSWER), () -> 0);
            } catch (CommandFailure failure) {
                Throwable cause = failure.getCause();
                // a request that never connected had no effect, so it is safe to retry
                boolean unsent = cause instanceof ConnectException || cause instanceof HttpConnectTimeoutException;
                boolean unanswered = cause instanceof IOException || cause instanceof TimeoutException;
                if (!unsent && !(repeatable && unanswered)) {
                    throw failure;
                }
                String path = request.build()
                        .uri()
                        .toString()
                        .substring(cluster.toString().length());
                nextNode();
                request.uri(URI.create(cluster + path));
            }
        }
        return sendHere(request.timeout(ANSWER), () -> 0);
    }

    /** Waits for the response. Times out if {@code progress} does not change for {@link #ANSWER}. */
    private static <T> T awaited(CompletableFuture<T> answer, LongSupplier progress)
            throws ExecutionException, InterruptedException, TimeoutException {
        long seen = progress.getAsLong();
        for (long silent = 1; ; silent++) {
            try {
                return answer.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                long now = progress.getAsLong();
                if (now != seen) {
                    seen = now;
                    silent = 0;
                } else if (silent >= ANSWER.toSeconds()) {
                    throw e;
                }
            }
        }
    }

    private HttpResponse<byte[]> sendHere(HttpRequest.Builder request, LongSupplier progress) {
        CompletableFuture<HttpResponse<byte[]>> answer = http.sendAsync(request.build(), BodyHandlers.ofByteArray());
        try {
            HttpResponse<byte[]> response = awaited(answer, progress);
            if (response.statusCode() / 100 != 2) {
                throw refused(response);
            }
            return response;
        } catch (ExecutionException e) {
            throw unreachable(why(e.getCause()), e.getCause());
        } catch (TimeoutException e) {
            answer.cancel(true);
            throw unreachable("no answer within " + ANSWER.toSeconds() + " s", e);
        } catch (InterruptedException e) {
            answer.cancel(true);
            Thread.currentThread().interrupt();
            throw new CommandFailure(CommandFailure.INTERRUPTED, "interrupted while waiting for the cluster", e);
        }
    }

    private static String why(Throwable cause) {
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

    private CommandFailure unreachable(String why, Throwable cause) {
        return new CommandFailure(
                CommandFailure.UNREACHABLE,
                "no cluster answers at " + cluster + " (" + why
                        + "): start one with steel up, or name another with --cluster URL",
                cause);
    }

    private CommandFailure refused(HttpResponse<byte[]> response) {
        int status = response.statusCode();
        JsonNode problem;
        try {
            problem = json(response);
        } catch (CommandFailure notOurs) {
            problem = JSON.createObjectNode();
        }
        return refused(status, problem);
    }

    /** Converts an HTTP error status and its problem JSON to a command failure. */
    CommandFailure refused(int status, JsonNode problem) {
        String detail = problem.path("detail").asText("HTTP status " + status);
        String hint = problem.path("hint").asText("");
        if (status == 401) {
            detail = "the cluster at " + cluster + " does not know the token of " + token.origin();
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
            throw foreign(e);
        }
        throw foreign(null);
    }

    private CommandFailure foreign(Throwable cause) {
        return new CommandFailure(
                CommandFailure.UNREACHABLE,
                "the server at " + cluster + " is not a Steelworks cluster: check --cluster",
                cause);
    }
}
