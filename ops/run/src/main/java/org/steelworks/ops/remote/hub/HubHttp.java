package org.steelworks.ops.remote.hub;

import static org.steelworks.ops.remote.http.HttpConnections.cause;
import static org.steelworks.ops.remote.http.HttpConnections.host;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Optional;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubException.Kind;
import org.steelworks.ops.remote.http.HttpConnections;
import org.steelworks.ops.remote.http.ProxyChoice;

/**
 * Sends single requests to a hub or a package index. It follows redirects itself, so that the token goes only to the
 * endpoint's scheme, host and port. Not thread-safe.
 */
final class HubHttp {
    private static final int MAX_REDIRECTS = 10;

    /** A failure that is worth retrying. */
    static final class RetryableException extends Exception {
        final HubException failure;
        /** The delay that the server requested, or zero. */
        final Duration retryAfter;

        RetryableException(HubException failure, Duration retryAfter) {
            super(failure);
            this.failure = failure.asTemporary();
            this.retryAfter = retryAfter;
        }
    }

    /** A response whose status and headers have arrived. */
    record Response(HttpURLConnection connection, int status) implements AutoCloseable {
        /** Returns the empty string if the header is missing. */
        String header(String name) {
            return Optional.ofNullable(connection.getHeaderField(name)).orElse("");
        }

        InputStream body() throws IOException {
            return connection.getInputStream();
        }

        @Override
        public void close() {
            connection.disconnect();
        }
    }

    private final URI endpoint;
    private final Origin origin;
    private final HttpConnections connections;
    private boolean hasResponded;

    HubHttp(HubSettings settings, Origin origin) {

        this.endpoint = origin.address();
        this.origin = origin;
        this.connections = new HttpConnections(settings.environment(), settings.readTimeout());
    }

    static boolean isHttp(URI address) {
        return "http".equalsIgnoreCase(address.getScheme()) || "https".equalsIgnoreCase(address.getScheme());
    }

    /** The hub's host and port, for messages. */
    String hostAndPort() {
        return host(endpoint);
    }

    Origin origin() {
        return origin;
    }

    /** Builds the error for a connection that broke while reading {@code resource}. */
    RetryableException connectionLost(String resource, IOException e) {
        return new RetryableException(
                new HubException(
                        Kind.FAILED,
                        "the connection to " + hostAndPort() + " broke during the download of " + resource + " ("
                                + cause(e) + ")",
                        "run the command again to resume it, or set " + origin.variable() + " to a mirror"),
                Duration.ZERO);
    }

    boolean hasToken() {
        return origin.authorization().isPresent();
    }

    /**
     * Sends a request and follows redirects. A {@code HEAD} stops at a redirect whose headers give the file's checksum
     * and size.
     *
     * @param path the URL-encoded path relative to the endpoint
     * @return a response with any status except 408, 429 and 5xx
     */
    Response send(String method, String path, ByteRange range) throws HubException, RetryableException {
        return send(method, URI.create(endpoint + path), range);
    }

    Response send(String method, URI initialUri, ByteRange range) throws HubException, RetryableException {
        URI address = initialUri;
        for (int redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
            Response response = sendOnce(method, address, range);
            boolean hasFileMetadata = method.equals("HEAD")
                    && !response.header("X-Linked-Etag").isEmpty()
                    && !response.header("X-Linked-Size").isEmpty();
            if (response.status() / 100 != 3 || hasFileMetadata) {
                return throwIfRetryable(response, address);
            }
            try (response) {
                address = redirected(address, response.header("Location"));
            }
        }
        throw badRedirect();
    }

    private URI redirected(URI from, String location) throws HubException {
        try {
            URI to = from.resolve(new URI(location.replace(" ", "%20")));
            if (location.isEmpty() || !isHttp(to) || to.getHost() == null) {
                throw badRedirect();
            }
            return to;
        } catch (URISyntaxException e) {
            throw badRedirect();
        }
    }

    private HubException badRedirect() {
        return new HubException(
                Kind.FAILED,
                hostAndPort() + " redirects in a circle or to an invalid address",
                "check " + origin.variable());
    }

    private Response sendOnce(String method, URI address, ByteRange range) throws HubException, RetryableException {
        ProxyChoice proxy = connections.proxy(address);
        boolean connected = false;
        try {
            HttpURLConnection connection = open(address);
            connection.setRequestMethod(method);
            if (range.isPartial()) {
                connection.setRequestProperty("Range", range.header());
            }
            connection.connect();
            connected = true;
            Response response = new Response(connection, connection.getResponseCode());
            if (response.status() == HttpURLConnection.HTTP_PROXY_AUTH) {
                response.close();
                throw proxy.loginFailure();
            }
            hasResponded = true;
            return response;
        } catch (HubException e) {
            throw e;
        } catch (IOException e) {
            String target = host(address) + proxy.messageSuffix();
            if (e.getCause() instanceof CertificateException) {
                throw new HubException(
                        Kind.NOT_FOUND,
                        "the certificate of " + target + " is not trusted",
                        "name the PEM file of its authority in REQUESTS_CA_BUNDLE");
            }
            if (HttpConnections.isProxyLoginFailure(e)) {
                throw proxy.loginFailure();
            }
            HubException failure = new HubException(
                    hasResponded ? Kind.FAILED : Kind.NOT_FOUND,
                    "the " + origin.kind() + " cannot be reached at " + target + " (" + cause(e) + ")",
                    "check the name, the network and the proxy settings, or set " + origin.variable() + " to a mirror");
            // fail without retries on a machine that has no network
            if (!hasResponded && (!connected || e instanceof SocketTimeoutException)) {
                throw e instanceof UnknownHostException ? failure : failure.asTemporary();
            }
            throw new RetryableException(failure, Duration.ZERO);
        }
    }

    private HttpURLConnection open(URI address) throws IOException {
        HttpURLConnection connection = connections.open(address);
        boolean sameOrigin = address.getScheme().equalsIgnoreCase(endpoint.getScheme())
                && address.getHost().equalsIgnoreCase(endpoint.getHost())
                && ProxyChoice.port(address) == ProxyChoice.port(endpoint);
        if (sameOrigin && hasToken()) {
            connection.setRequestProperty(
                    "Authorization", origin.authorization().orElseThrow());
        }
        return connection;
    }

    private Response throwIfRetryable(Response response, URI address) throws RetryableException {
        int status = response.status();
        if (status != 408 && status != 429 && status < 500) {
            return response;
        }
        try (response) {
            Duration wait = Retries.requestedDelay(
                    response.header("Retry-After"), status == 429 ? response.header("RateLimit") : "");
            String retryHint = "try again " + (wait.isZero() ? "later" : "in " + wait.toSeconds() + " s");
            throw new RetryableException(
                    status == 429
                            ? new HubException(
                                    Kind.FAILED,
                                    host(address) + " limits the rate of requests (HTTP 429)",
                                    retryHint + origin.higherLimit())
                            : new HubException(
                                    Kind.FAILED,
                                    host(address) + " is not available (HTTP " + status + ")",
                                    retryHint + ", or set " + origin.variable() + " to a mirror"),
                    wait);
        }
    }
}
