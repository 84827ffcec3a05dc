package org.steelworks.ops.remote.s3;

import java.io.UncheckedIOException;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.hub.HubException;
import org.steelworks.ops.remote.hub.HttpProxy;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * An HTTP client that chooses the proxy for each request. The SDK's own choice ignores the target's scheme and the
 * domains in {@code no_proxy}. Loopback addresses never use a proxy. Thread-safe.
 */
final class ProxiedHttp implements SdkHttpClient {
    private record Route(boolean loopback, Optional<HttpProxy> proxy) {}

    private final Apache5HttpClient.Builder builder;
    private final Map<String, String> environment;
    private final Map<Route, SdkHttpClient> clients = new HashMap<>();

    ProxiedHttp(Apache5HttpClient.Builder builder, Map<String, String> environment) {
        this.builder = builder;
        this.environment = Map.copyOf(environment);
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        URI target = request.httpRequest().getUri();
        boolean loopback = target.getHost().matches("localhost|127[0-9.]+|\\[::1]");
        try {
            return client(new Route(loopback, loopback ? Optional.empty() : HttpProxy.of(environment, target)))
                    .prepareRequest(request);
        } catch (HubException invalidProxy) {
            throw new UncheckedIOException(invalidProxy);
        }
    }

    private synchronized SdkHttpClient client(Route route) {
        return clients.computeIfAbsent(
                route, key -> builder.proxyConfiguration(configuration(key)).build());
    }

    private static ProxyConfiguration configuration(Route route) {
        ProxyConfiguration.Builder configuration = ProxyConfiguration.builder()
                .useEnvironmentVariableValues(false)
                .useSystemPropertyValues(!route.loopback() && route.proxy().isEmpty());
        route.proxy().ifPresent(proxy -> configuration
                .endpoint(proxy.address())
                .username(proxy.user())
                .password(proxy.password()));
        return configuration.build();
    }

    @Override
    public synchronized void close() {
        clients.values().forEach(SdkHttpClient::close);
    }
}
