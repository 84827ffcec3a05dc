package org.steelworks.ops.node.http;

import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * A route: an HTTP method, a path template such as {@code /api/v1/jobs/{id}}, and a handler.
 *
 * @param role the required role, or null for public endpoints
 * @param page whether the dashboard's cookie is accepted, which applies to reads only
 * @param streamed whether the handler reads the request's entity itself, with no limit on its size or duration
 */
public record Endpoint(String method, String template, Role role, boolean page, boolean streamed, Handler handler) {
    /** Handles a request, and must not block. May throw a {@link ProblemException} or fail the result with one. */
    @FunctionalInterface
    public interface Handler {
        CompletionStage<HttpResponse> handle(Call call);
    }

    boolean admits(Role caller) {
        return role == null || caller.includes(role);
    }

    /** Creates a GET endpoint, which also accepts the dashboard's cookie. */
    public static Endpoint get(String template, Role role, Handler handler) {
        return new Endpoint("GET", template, role, true, false, handler);
    }

    /** Creates a POST endpoint. Unless public, it needs a bearer token. */
    public static Endpoint post(String template, Role role, Handler handler) {
        return new Endpoint("POST", template, role, false, false, handler);
    }

    /** Creates an endpoint whose handler must consume or cancel the request's entity. It needs a bearer token. */
    static Endpoint streamed(String method, String template, Role role, Handler handler) {
        return new Endpoint(method, template, role, false, true, handler);
    }

    /** Creates a DELETE endpoint. It needs a bearer token. */
    static Endpoint delete(String template, Role role, Handler handler) {
        return new Endpoint("DELETE", template, role, false, false, handler);
    }
}
