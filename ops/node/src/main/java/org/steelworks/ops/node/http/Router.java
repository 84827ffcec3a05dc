package org.steelworks.ops.node.http;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.HttpCharsets;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.model.headers.TimeoutAccess;
import org.apache.pekko.http.scaladsl.model.EntityStreamException;
import org.apache.pekko.http.scaladsl.model.EntityStreamSizeException;
import org.apache.pekko.http.scaladsl.model.IllegalUriException;
import org.apache.pekko.stream.Materializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Futures;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.platform.http.PathTemplate;
import org.steelworks.ops.platform.http.Responses;

/**
 * Routes a request to its endpoint, authorizes the caller, reads the body within size and time limits, and converts
 * every failure into a problem response. Modifying requests need a bearer token. Pages and other reads also accept the
 * dashboard's cookie.
 */
public final class Router {
    /** The name of the dashboard's sign-in cookie. */
    public static final String COOKIE = "steel_page";

    private static final ContentType PROBLEM = MediaTypes.applicationWithFixedCharset(
                    "problem+json", HttpCharsets.UTF_8)
            .toContentType();
    private static final Logger LOG = LoggerFactory.getLogger(Router.class);
    private static final long MAX_BODY = 1 << 20;
    private static final String BEARER = "Bearer ";
    private static final int MAX_TOKEN_CHARS = 512;
    private static final Set<String> READ_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    private final List<Endpoint> endpoints;
    private final List<Route> routes;
    private final Tokens tokens;
    private final Materializer materializer;
    private final Duration bodyTimeout;
    private final ProblemPages pages;
    private final String requestPrefix;
    private final AuditLog audit;
    private final AtomicLong requests = new AtomicLong();

    private record Route(Endpoint endpoint, PathTemplate path) {}

    /** Renders an HTML error page for a failed page request. Returns empty for other requests. */
    @FunctionalInterface
    public interface ProblemPages {
        Optional<HttpResponse> forRequest(HttpRequest request, Problem problem, String requestId);
    }

    /**
     * Creates a router.
     *
     * @param audit records every modifying request
     * @param requestPrefix the prefix of generated request ids, which differs for each server start
     */
    public Router(
            List<Endpoint> endpoints,
            Tokens tokens,
            Materializer materializer,
            Duration bodyTimeout,
            ProblemPages pages,
            String requestPrefix,
            AuditLog audit) {
        this.audit = audit;
        this.endpoints = List.copyOf(endpoints);
        this.routes = endpoints.stream()
                .map(endpoint -> new Route(endpoint, new PathTemplate(endpoint.template())))
                .toList();
        this.tokens = tokens;
        this.materializer = materializer;
        this.bodyTimeout = bodyTimeout;
        this.pages = pages;
        this.requestPrefix = requestPrefix;
    }

    public List<Endpoint> endpoints() {
        return endpoints;
    }

    /** Handles a request. The result never completes exceptionally. */
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        String id = request.getHeader("X-Request-Id")
                .map(HttpHeader::value)
                .filter(given -> given.matches("[A-Za-z0-9._-]{1,64}"))
                .orElseGet(() -> requestPrefix + "-" + requests.incrementAndGet());
        CompletionStage<HttpResponse> result;
        try {
            result = route(request, id);
        } catch (RuntimeException e) {
            request.discardEntityBytes(materializer);
            result = CompletableFuture.failedFuture(e);
        }
        return result.exceptionally(failure -> errorResponse(request, id, failure))
                .thenApply(response -> recordAudit(request, id, response))
                .thenApply(response -> response.addHeader(RawHeader.create("X-Request-Id", id))
                        .addHeader(RawHeader.create("X-Content-Type-Options", "nosniff"))
                        .addHeader(RawHeader.create("Referrer-Policy", "no-referrer")));
    }

    private HttpResponse recordAudit(HttpRequest request, String id, HttpResponse response) {
        String method = request.method().value();
        if (!READ_METHODS.contains(method)) {
            audit.add(
                    bearer(request).flatMap(tokens::byToken).orElse(null),
                    method,
                    request.getUri().path(),
                    response.status().intValue(),
                    id);
        }
        return response;
    }

    private CompletionStage<HttpResponse> route(HttpRequest request, String id) {
        String path = request.getUri().path();
        // HEAD is routed as GET, and the server drops the body.
        String method = request.method().equals(HttpMethods.HEAD)
                ? "GET"
                : request.method().value();
        TreeSet<String> otherMethods = new TreeSet<>();
        for (Route route : routes) {
            Map<String, String> params = route.path().match(path);
            if (params != null && route.endpoint().method().equals(method)) {
                return call(route.endpoint(), request, params, id);
            }
            if (params != null) {
                otherMethods.add(route.endpoint().method());
            }
        }
        if (otherMethods.isEmpty()) {
            throw ErrorCode.NO_SUCH_ROUTE.exception("there is nothing at " + path, "See /api/v1/openapi.json");
        }
        if (otherMethods.contains("GET")) {
            otherMethods.add("HEAD");
        }
        throw ErrorCode.WRONG_METHOD
                .problem(
                        request.method().value() + " is not served at " + path,
                        "Use " + String.join(" or ", otherMethods))
                .exception(RawHeader.create("Allow", String.join(", ", otherMethods)));
    }

    private CompletionStage<HttpResponse> call(
            Endpoint endpoint, HttpRequest request, Map<String, String> params, String id) {
        Tokens.Principal principal = endpoint.role() == null ? null : authorise(endpoint, request);
        Map<String, String> query = new HashMap<>();
        request.getUri().query().toList().forEach(pair -> query.putIfAbsent(pair.first(), pair.second()));
        if (endpoint.method().equals("GET")) {
            request.discardEntityBytes(materializer);
            return endpoint.handler()
                    .handle(new Call(
                            request,
                            params,
                            query,
                            principal,
                            id,
                            new byte[0],
                            principal == null ? Permissions.NONE : permissions(principal)));
        }
        if (endpoint.streamed()) {
            request.getHeader(TimeoutAccess.class)
                    .ifPresent(limit -> limit.timeoutAccess().updateTimeout(scala.concurrent.duration.Duration.Inf()));
            return endpoint.handler().handle(new Call(request, params, query, principal, id, new byte[0]));
        }
        return request.entity()
                .withSizeLimit(MAX_BODY)
                .toStrict(bodyTimeout.toMillis(), MAX_BODY, materializer)
                .exceptionally(Router::bodyFailed)
                .thenCompose(strict -> {
                    byte[] body = strict.getData().toArray();
                    if (principal != null) {
                        LOG.info(
                                "{} {} by {} ({})",
                                request.method().value(),
                                request.getUri().path(),
                                principal.name(),
                                id);
                    }
                    return endpoint.handler().handle(new Call(request, params, query, principal, id, body));
                });
    }

    private Permissions permissions(Tokens.Principal principal) {
        return new Permissions(
                (method, path) -> routes.stream()
                        .filter(route -> route.endpoint().method().equals(method)
                                && route.path().match(path) != null)
                        .findFirst()
                        .filter(route -> route.endpoint().admits(principal.role()))
                        .isPresent(),
                job -> AccessGuard.isOwnerOrOperator(job, principal));
    }

    private static HttpEntity.Strict bodyFailed(Throwable failure) {
        Throwable cause = Futures.cause(failure);
        // With a timeout, an exceeded size limit appears as a generic stream failure that only its summary identifies.
        boolean tooLarge = cause instanceof EntityStreamSizeException
                || (cause instanceof EntityStreamException stream
                        && stream.info().summary().contains("too large"));
        if (tooLarge) {
            throw ErrorCode.TOO_LARGE.exception(
                    "the body is larger than " + MAX_BODY + " bytes", "Send a smaller body");
        }
        throw ErrorCode.TOO_SLOW.exception(
                "the body did not arrive: " + cause.getMessage(), "Try again on a faster or more stable connection");
    }

    private Tokens.Principal authorise(Endpoint endpoint, HttpRequest request) {
        Optional<Tokens.Principal> principal = bearer(request).flatMap(tokens::byToken);
        if (principal.isEmpty() && endpoint.page()) {
            principal = Call.cookie(request, COOKIE).flatMap(tokens::byCookie);
        }
        if (principal.isEmpty()) {
            throw ErrorCode.UNAUTHORISED.exception(
                    "the request carries no valid token",
                    "Send 'Authorization: Bearer TOKEN'; the file named token in the node's folder contains a"
                            + " token");
        }
        if (!endpoint.admits(principal.get().role())) {
            throw ErrorCode.FORBIDDEN.exception(
                    "the token '" + principal.get().name() + "' has the role "
                            + principal.get().role().key() + ", and this request needs "
                            + endpoint.role().key(),
                    "Ask an administrator for a token with that role");
        }
        return principal.get();
    }

    private static Optional<String> bearer(HttpRequest request) {
        return request.getHeader("Authorization")
                .map(HttpHeader::value)
                .filter(value -> value.startsWith(BEARER) && value.length() < MAX_TOKEN_CHARS)
                .map(value -> value.substring(BEARER.length()).strip());
    }

    private HttpResponse errorResponse(HttpRequest request, String id, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        Problem problem = problem(cause);
        if (problem.status() == 500) {
            LOG.error(
                    "{} {} failed ({})",
                    request.method().value(),
                    request.getUri().path(),
                    id,
                    cause);
        }
        HttpResponse result = pages.forRequest(request, problem, id)
                .orElseGet(() -> problemResponse(problem, request.getUri().path(), id));
        return cause instanceof ProblemException problemException
                ? result.addHeaders(problemException.headers())
                : result;
    }

    /** Describes the failure of a request. An unexpected one has status 500, and the caller must log it. */
    static Problem problem(Throwable cause) {
        if (cause instanceof ProblemException problemException) {
            return problemException.problem();
        }
        if (cause instanceof TimeoutException) {
            return ErrorCode.UNAVAILABLE.problem(
                    "the node that was asked did not answer in time", "Try again in a few seconds");
        }
        if (cause instanceof IllegalUriException) {
            return ErrorCode.MALFORMED.problem("the address is malformed: " + cause.getMessage(), "URL-encode it");
        }
        return ErrorCode.INTERNAL.problem(
                "the server failed: " + cause.getClass().getSimpleName(), "Search the node's log for the request's id");
    }

    private static HttpResponse problemResponse(Problem problem, String instance, String requestId) {
        byte[] body = problem.json(instance, requestId).toString().getBytes(StandardCharsets.UTF_8);
        HttpResponse response = Responses.bytes(problem.status(), PROBLEM, body);
        if (problem.status() == 401) {
            return response.addHeader(RawHeader.create("WWW-Authenticate", "Bearer realm=\"steelworks\""));
        }
        return problem.status() == 503 ? response.addHeader(RawHeader.create("Retry-After", "5")) : response;
    }
}
