package org.steelworks.ops.remote.http;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;

/** A failed request. Its message may be logged: it has no credentials, and only the host and port of the URL. */
public final class HttpFailure extends IOException {
    private final int status;
    private final Duration retryAfter;
    private final transient JsonNode body;

    HttpFailure(String message, int status, Duration retryAfter, JsonNode body) {
        super(message);
        this.status = status;
        this.retryAfter = retryAfter;
        this.body = body;
    }

    /** The HTTP status, or 0 if there was no complete response. */
    public int status() {
        return status;
    }

    /** Whether the same request may succeed later. */
    public boolean isTemporary() {
        return status == 0 || status == 408 || status == 429 || status >= 500;
    }

    /** The delay that the server requested, or zero. */
    public Duration retryAfter() {
        return retryAfter;
    }

    /** The response, or a missing node if it was not JSON. It may repeat secrets of the request. */
    public JsonNode body() {
        return body;
    }

    /** Returns the same failure with text appended to its message. */
    public HttpFailure withDetail(String detail) {
        return new HttpFailure(getMessage() + detail, status, retryAfter, body);
    }
}
