package org.steelworks.ops.serve;

import java.util.Locale;
import org.apache.pekko.http.javadsl.model.HttpProtocols;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** Tracks whether the client of a connection has disconnected. */
final class Client {
    private volatile boolean disconnected;
    private volatile boolean endsWithBody;

    /**
     * Notes a request and returns it. If the connection's last request has a body that arrives after its headers, Pekko HTTP
     * ends the stream of requests with that body, although the client still waits.
     */
    HttpRequest onRequest(HttpRequest request) {
        boolean last = request.protocol().equals(HttpProtocols.HTTP_1_0)
                || request.getHeader("Connection")
                        .filter(header ->
                                header.value().toLowerCase(Locale.ROOT).contains("close"))
                        .isPresent();
        endsWithBody = last && !request.entity().isStrict();
        return request;
    }

    /** The connection's stream of requests has ended. */
    void requestsEnded(boolean failed) {
        disconnected = failed || !endsWithBody;
    }

    boolean disconnected() {
        return disconnected;
    }
}
