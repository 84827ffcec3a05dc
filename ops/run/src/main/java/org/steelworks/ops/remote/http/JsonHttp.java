package org.steelworks.ops.remote.http;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.time.Duration;
import java.util.Map;

/**
 * Sends a JSON request once, and blocks until the response has arrived. It follows no redirects, so credentials reach
 * only the given server. Thread-safe.
 */
public final class JsonHttp {
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);
    private static final int MAX_RESPONSE_BYTES = 4 << 20;

    private final HttpConnections connections;
    private final Map<String, String> headers;

    /** @param environment the variables that name proxies and certificate authorities */
    public JsonHttp(Map<String, String> environment) {
        this(environment, Map.of());
    }

    /** @param headers sent with every request */
    public JsonHttp(Map<String, String> environment, Map<String, String> headers) {
        this(new HttpConnections(environment, IDLE_TIMEOUT), headers);
    }

    public JsonHttp(HttpConnections connections, Map<String, String> headers) {
        this.connections = connections;
        this.headers = Map.copyOf(headers);
    }

    /**
     * Returns the response, or a missing node if it is not JSON.
     *
     * @param authorization the value of the {@code Authorization} header, or null
     * @param body the request's content, or null
     * @throws HttpFailure unless the status is 2xx
     */
    public JsonNode send(String method, URI address, String authorization, JsonNode body) throws HttpFailure {
        String host = HttpConnections.host(address);
        HttpURLConnection connection = null;
        try {
            connection = connections.open(address);
            connection.setRequestMethod(method);
            headers.forEach(connection::setRequestProperty);
            if (authorization != null) {
                connection.setRequestProperty("Authorization", authorization);
            }
            if (body != null) {
                write(connection, JSON.writeValueAsBytes(body));
            }
            int status = connection.getResponseCode();
            if (status / 100 == 2) {
                return read(connection);
            }
            throw new HttpFailure(
                    host + " answered HTTP " + status,
                    status,
                    Duration.ofSeconds(Math.max(0, connection.getHeaderFieldInt("Retry-After", 0))),
                    read(connection));
        } catch (HttpFailure e) {
            throw e;
        } catch (IOException e) {
            // The exception is not kept as the cause, because its message may contain the URL.
            String cause = HttpConnections.cause(e).replace(address.toString(), host);
            throw new HttpFailure(
                    host + " cannot be reached (" + cause + ")", 0, Duration.ZERO, MissingNode.getInstance());
        } finally {
            if (connection != null) {
                connection.disconnect();
            }
        }
    }

    private static void write(HttpURLConnection connection, byte[] body) throws IOException {
        connection.setRequestProperty("Content-Type", "application/json");
        HttpConnections.streamBody(connection, body.length);
        try (OutputStream out = connection.getOutputStream()) {
            out.write(body);
        }
    }

    private static JsonNode read(HttpURLConnection connection) throws IOException {
        try {
            return JSON.readTree(HttpConnections.body(connection).readNBytes(MAX_RESPONSE_BYTES));
        } catch (JsonProcessingException notJson) {
            return MissingNode.getInstance();
        }
    }
}
