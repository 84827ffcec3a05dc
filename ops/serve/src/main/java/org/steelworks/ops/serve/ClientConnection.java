package org.steelworks.ops.serve;

import java.util.Locale;
import org.apache.pekko.http.javadsl.model.HttpProtocols;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** Tracks whether the client of a connection has disconnected. */
final class ClientConnection {
    private volatile boolean disconnected;
    private volatile boolean endsWithBody;

    /**
     * Records whether the request stream will end normally with this request's body, and returns the request. If a
     * connection's last request has a streamed body, Pekko HTTP completes the request stream after that body, even
     * though the client is still waiting for the response.
     */
    HttpRequest onRequest(HttpRequest request) {
        boolean isLastRequest = request.protocol().equals(HttpProtocols.HTTP_1_0)
                || request.getHeader("Connection")
                        .filter(header ->
                                header.value().toLowerCase(Locale.ROOT).contains("close"))
                        .isPresent();
        endsWithBody = isLastRequest && !request.entity().isStrict();
        return request;
    }

    /** Called when the connection's request stream ends. */
    void onRequestStreamEnded(boolean failed) {
        disconnected = failed || !endsWithBody;
    }

    boolean disconnected() {
        return disconnected;
    }
}
