package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

/** A failed request, rendered in the error format of OpenAI's API. */
final class ApiError extends RuntimeException {
    private static final String INVALID = "invalid_request_error";
    private static final String SERVER = "server_error";

    private final int status;
    private final String type;
    private final String param;
    private final String code;

    /**
     * @param param the offending request field, or null
     * @param code a machine-readable error code, or null
     */
    private ApiError(int status, String type, String param, String code, String message) {
        super(message, null, false, false);
        this.status = status;
        this.type = type;
        this.param = param;
        this.code = code;
    }

    /** A field has an invalid value. */
    static ApiError invalid(String param, String message) {
        return new ApiError(400, INVALID, param, null, message);
    }

    /** A field or value is not supported by this server. */
    static ApiError unsupported(String param, String message) {
        return new ApiError(400, INVALID, param, "unsupported_parameter", message);
    }

    static ApiError tooLong(String param, String message) {
        return new ApiError(400, INVALID, param, "context_length_exceeded", message);
    }

    static ApiError wrongKey(String message) {
        return new ApiError(401, INVALID, null, "invalid_api_key", message);
    }

    static ApiError forbidden(String message) {
        return new ApiError(403, INVALID, null, "forbidden", message);
    }

    static ApiError noSuchModel(String message) {
        return new ApiError(404, INVALID, "model", "model_not_found", message);
    }

    static ApiError noSuchRoute(int status, String message) {
        return new ApiError(status, INVALID, null, "unknown_url", message);
    }

    static ApiError tooLarge(String message) {
        return new ApiError(413, INVALID, null, "request_too_large", message);
    }

    /** There are too many concurrent requests. */
    static ApiError busy(String message) {
        return new ApiError(429, "requests", null, "rate_limit_exceeded", message);
    }

    /** The server is temporarily unable to handle the request. */
    static ApiError unavailable(String message) {
        return new ApiError(503, SERVER, null, "not_ready", message);
    }

    static ApiError failed(String message) {
        return new ApiError(500, SERVER, null, null, message);
    }

    int status() {
        return status;
    }

    /** Whether the same request may succeed soon. */
    boolean isRetryable() {
        return status == 429 || status == 503;
    }

    ObjectNode json() {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.putObject("error")
                .put("message", getMessage())
                .put("type", type)
                .put("param", param)
                .put("code", code);
        return body;
    }
}
