package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.net.http.WebSocketHandshakeException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.reward.EnvironmentUrl;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.ops.remote.http.HttpConnections;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.remote.http.JsonHttp;
import org.steelworks.ops.remote.http.ProxyChoice;
import org.steelworks.ops.remote.http.TrustedCertificates;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;

/** The address of an OpenEnv server, and the way to it. It follows no redirects. Thread-safe. */
final class OpenEnvServer {
    /** An HTTP URL without a trailing slash. */
    private final String base;

    private final Map<String, String> variables;
    private final OpenEnvLimits limits;
    private final HttpConnections connections;
    private @Nullable HttpClient client;

    /**
     * @param variables those that name proxies and certificate authorities
     * @throws RewardFailed if the URL is invalid
     */
    OpenEnvServer(String url, Map<String, String> variables, OpenEnvLimits limits) {
        try {
            this.base = URI.create(EnvironmentUrl.parse(url).replaceFirst("^ws", "http"))
                    .toASCIIString();
        } catch (IllegalArgumentException e) {
            throw new RewardFailed("the environment's URL " + e.getMessage());
        }
        this.variables = Map.copyOf(variables);
        this.limits = limits;
        this.connections = new HttpConnections(variables, limits.silence());
    }

    /** Starts to open a WebSocket. The result fails with an {@link EnvironmentFault}. */
    CompletableFuture<WebSocket> open(WebSocket.Listener listener) {
        try {
            ProxyChoice proxy = connections.proxy(URI.create(base));
            WebSocket.Builder builder = client(proxy).newWebSocketBuilder().connectTimeout(limits.silence());
            if (proxy.user() != null) {
                byte[] login = (proxy.user() + ":" + proxy.password()).getBytes(StandardCharsets.ISO_8859_1);
                builder.header(
                        "Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
            }
            return builder.buildAsync(URI.create(base.replaceFirst("http", "ws") + "/ws"), listener)
                    .exceptionally(failure -> {
                        throw notOpened(failure, proxy);
                    });
        } catch (HubException e) {
            throw new EnvironmentFault(Kind.UNUSABLE, "cannot be reached: " + e.getMessage());
        }
    }

    private synchronized HttpClient client(ProxyChoice proxy) throws HubException {
        if (client != null) {
            return client;
        }
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).followRedirects(HttpClient.Redirect.NEVER);
        if (proxy.proxy().type() == Proxy.Type.SOCKS) {
            throw new EnvironmentFault(
                    Kind.UNUSABLE,
                    "cannot be reached" + proxy.messageSuffix() + ", because Java's WebSocket client does not support"
                            + " SOCKS; name an HTTP proxy, or add the host to no_proxy");
        } else if (proxy.proxy().address() instanceof InetSocketAddress address) {
            builder.proxy(ProxySelector.of(address));
        } else if (proxy.exempt()) {
            builder.proxy(HttpClient.Builder.NO_PROXY);
        }
        if (base.startsWith("https")) {
            TrustedCertificates.fromEnvironment(variables, List.of())
                    .ifPresent(trust -> builder.sslContext(tls(trust)));
        }
        client = builder.build();
        return client;
    }

    private static SSLContext tls(TrustManager[] trust) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no TLS", e);
        }
    }

    private static EnvironmentFault notOpened(Throwable failure, ProxyChoice proxy) {
        String cause = "";
        for (Throwable link = failure; link != null; link = link.getCause()) {
            if (link instanceof WebSocketHandshakeException refusal) {
                return answered(refusal.getResponse().statusCode(), "/ws");
            } else if (link instanceof CertificateException) {
                return new EnvironmentFault(
                        Kind.REFUSED,
                        "has a certificate that is not accepted (" + quote(link.getMessage())
                                + "); check the host name, or name its authority in SSL_CERT_FILE");
            } else if (link instanceof UnresolvedAddressException) {
                cause = "unknown host";
            } else if (cause.isEmpty() && link instanceof IOException e) {
                cause = e instanceof ConnectException && e.getMessage() == null
                        ? "connection refused"
                        : HttpConnections.cause(e);
            }
        }
        return new EnvironmentFault(
                Kind.UNREACHABLE,
                "cannot be reached" + proxy.messageSuffix() + " (" + quote(cause.isEmpty() ? failure.toString() : cause)
                        + ")");
    }

    private static EnvironmentFault answered(int status, String route) {
        String answer = "answered HTTP " + status + " at " + route;
        if (status == 408 || status == 429 || status >= 500) {
            return new EnvironmentFault(Kind.UNREACHABLE, answer);
        }
        String advice = status / 100 == 3
                ? "redirects are not followed, so give the server's own URL"
                : status == 407
                        ? "write the proxy's user and password into the proxy variable"
                        : "give the base URL of an OpenEnv server, without /ws. It must not require a login";
        return new EnvironmentFault(Kind.REFUSED, answer + "; " + advice);
    }

    private static String quote(@Nullable String message) {
        return EnvironmentFault.quote(String.valueOf(message));
    }

    /** Starts to fetch the JSON schema of actions. The result fails with an {@link EnvironmentFault}. */
    CompletableFuture<ObjectNode> actionSchema() {
        return CompletableFuture.supplyAsync(this::readActionSchema, task -> {
            Thread thread = new Thread(task, "steel-environment-schema");
            thread.setDaemon(true);
            thread.start();
        });
    }

    private ObjectNode readActionSchema() {
        try {
            JsonNode schemas =
                    new JsonHttp(connections, Map.of()).send("GET", URI.create(base + "/schema"), null, null);
            if (schemas.path("action") instanceof ObjectNode action) {
                return action;
            }
            throw EnvironmentFault.foreign("neither tools nor a schema of its actions");
        } catch (HttpFailure e) {
            throw e.status() != 0
                    ? answered(e.status(), "/schema")
                    : new EnvironmentFault(Kind.BROKEN, "did not send /schema: " + quote(e.getMessage()));
        }
    }

    @Override
    public String toString() {
        return base;
    }
}
