package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.JobOwner;
import org.steelworks.ops.platform.http.Responses;

/** Admin routes that create, list and revoke API tokens. */
record TokenRoutes(Tokens tokens, RevokedJobs revokedJobs, Executor blockingExecutor) {
    private static final String TOKENS = "/api/v1/tokens";
    private static final Set<String> FIELDS =
            Set.of("name", "role", "expires_seconds", "jobs", "workers", "upload_bytes", JsonBody.TIME_LIMIT);
    private static final int NEVER = Integer.MAX_VALUE;

    /** An operation that blocks on the disk and the database. */
    @FunctionalInterface
    private interface BlockingHandler<T> {
        T handle() throws IOException;
    }

    List<Endpoint> endpoints() {
        return List.of(
                Endpoint.get(TOKENS, Role.ADMIN, this::list),
                Endpoint.post(TOKENS, Role.ADMIN, this::create),
                Endpoint.delete(TOKENS + "/{id}", Role.ADMIN, this::revoke));
    }

    private CompletionStage<HttpResponse> list(Call call) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        ArrayNode list = body.putArray("tokens");
        tokens.valid().forEach(entry -> list.add(json(entry)));
        return CompletableFuture.completedFuture(Responses.json(200, body));
    }

    private CompletionStage<HttpResponse> create(Call call) {
        JsonBody body = JsonBody.of(call).rejectUnknownFields(FIELDS);
        String name = body.text("name");
        // letters of every language, and no control characters
        if (name == null || !name.matches("[\\P{C}&&\\P{Z}][\\P{C}]{0,99}")) {
            throw JsonBody.malformed(
                    "the field name is missing, empty, longer than 100 characters or has control characters",
                    "Say who or what the token is for");
        }
        Role role = role(body.text("role"));
        int seconds = body.integer("expires_seconds", NEVER);
        if (seconds != NEVER && (seconds < 1 || seconds > JsonBody.MAX_SECONDS)) {
            throw JsonBody.malformed(
                    "expires_seconds is " + seconds,
                    "Give 1 to " + JsonBody.MAX_SECONDS + ", or leave it out for a token that never expires");
        }
        Duration validFor = seconds == NEVER ? null : Duration.ofSeconds(seconds);
        JobOwner owner = new JobOwner(
                name, limit(body, "jobs"), limit(body, "workers"), null, false, body.seconds(JsonBody.TIME_LIMIT));
        long uploadBytes = uploadBytes(body.path("upload_bytes"));
        String createdBy = call.principal().name();
        return runBlocking(() -> {
            Tokens.Issued issued = tokens.create(owner, role, validFor, createdBy, uploadBytes);
            return Responses.json(201, json(issued.entry()).put("token", issued.token()))
                    .addHeader(RawHeader.create(
                            "Location", TOKENS + "/" + issued.entry().id()));
        });
    }

    private CompletionStage<HttpResponse> revoke(Call call) {
        boolean keepsJobs = call.flagQueryParameter("keep_jobs");
        return runBlocking(() -> tokens.revoke(call.params().get("id"))).thenCompose(entry -> {
            CompletionStage<List<JobId>> stopped = keepsJobs
                    ? CompletableFuture.completedFuture(List.of())
                    : revokedJobs.stop(new JobOwner(entry.name(), 0, 0, entry.id(), true));
            return stopped.handle((ids, failure) -> {
                if (failure != null) {
                    throw ErrorCode.UNAVAILABLE.exception(
                            "the token '" + entry.name() + "' is revoked, but its jobs could not be stopped: "
                                    + Futures.message(Futures.cause(failure)),
                            "Find them with steel jobs, and stop them");
                }
                ObjectNode body = json(entry);
                ids.stream().map(JobId::value).forEach(body.putArray("stopped_jobs")::add);
                return Responses.json(200, body);
            });
        });
    }

    private <T> CompletionStage<T> runBlocking(BlockingHandler<T> handler) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return handler.handle();
                    } catch (IOException e) {
                        throw new UncheckedIOException("the token file cannot be written", e);
                    }
                },
                blockingExecutor);
    }

    /** Reads a concurrency limit. Returns 0, meaning no limit, if the field is absent. */
    private static int limit(JsonBody body, String field) {
        int limit = body.integer(field, 0);
        if (limit < 0) {
            throw JsonBody.malformed(field + " is " + limit, "Give 1 or more, or leave it out for no limit");
        }
        return limit;
    }

    private static long uploadBytes(JsonNode value) {
        boolean absent = value.isMissingNode() || value.isNull();
        if (!absent && !(value.isIntegralNumber() && value.canConvertToLong() && value.longValue() > 0)) {
            throw JsonBody.malformed(
                    "upload_bytes is not a whole number above 0", "Give one, or leave it out for steel.uploads.quota");
        }
        return value.asLong();
    }

    private static Role role(String roleName) {
        for (Role role : Role.values()) {
            if (role.key().equals(roleName)) {
                return role;
            }
        }
        throw JsonBody.malformed(
                "the role is " + (roleName == null ? "missing" : "'" + roleName + "'"),
                "Give viewer, submitter, operator or admin");
    }

    private static ObjectNode json(TokenEntry entry) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("id", entry.id())
                .put("name", entry.name())
                .put("role", entry.role().key())
                .put("created", entry.createdMs() == 0 ? null : time(entry.createdMs()))
                .put("expires", entry.expiresMs() == Long.MAX_VALUE ? null : time(entry.expiresMs()))
                .put("made_by", entry.madeBy())
                .put("jobs", entry.jobs() == 0 ? null : entry.jobs())
                .put("workers", entry.workers() == 0 ? null : entry.workers())
                .put(JsonBody.TIME_LIMIT, entry.timeLimitSeconds() == 0 ? null : entry.timeLimitSeconds())
                .put("upload_bytes", entry.uploadBytes() == 0 ? null : entry.uploadBytes());
    }

    private static String time(long ms) {
        return Instant.ofEpochMilli(ms).toString();
    }
}
