package org.steelworks.ops.node.http;

import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * A route: method, path template such as {@code /api/v1/jobs/{id}}, the role it needs, what it does.
 *
 * @param role null for public endpoints
 * @param page whether a page cookie suffices (reading only)
 * @param streamed whether the handler reads the request's entity itself, with no limit on its size or duration
 */
public record Endpoint(String method, String template, Role role, boolean page, boolean streamed, Handler handler) {
    /** Does the work; may throw {@link ProblemException}, at once or in the result. Runs on a non-blocking thread. */
    @FunctionalInterface
    public interface Handler {
        CompletionStage<HttpResponse> handle(Call call);
    }

    /** A reading endpoint. */
    public static Endpoint get(String template, Role role, Handler handler) {
        return new Endpoint("GET", template, role, true, false, handler);
    }

    /** A writing endpoint: needs a bearer token. */
    public static Endpoint post(String template, Role role, Handler handler) {
        return new Endpoint("POST", template, role, false, false, handler);
    }

    /** A writing endpoint whose handler must consume or cancel the request's entity: needs a bearer token. */
    static Endpoint streamed(String method, String template, Role role, Handler handler) {
        return new Endpoint(method, template, role, false, true, handler);
    }

    /** An endpoint that removes something: needs a bearer token. */
    static Endpoint delete(String template, Role role, Handler handler) {
        return new Endpoint("DELETE", template, role, false, false, handler);
    }
}
