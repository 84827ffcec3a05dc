package org.steelworks.ops.node.http;

import java.util.List;
import org.apache.pekko.http.javadsl.model.HttpHeader;

/** Thrown by a handler to send an error response. */
public final class ProblemException extends RuntimeException {
    private final transient Problem problem;
    private final transient List<HttpHeader> headers;

    ProblemException(Problem problem, List<HttpHeader> headers) {
        super(problem.detail());
        this.problem = problem;
        this.headers = List.copyOf(headers);
    }

    Problem problem() {
        return problem;
    }

    List<HttpHeader> headers() {
        return headers;
    }
}
