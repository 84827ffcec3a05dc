package org.steelworks.ops.remote.s3;

import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.hub.HubException;
import org.steelworks.ops.remote.http.ProxyChoice;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * An HTTP client that chooses the proxy for each request. The SDK's own choice ignores the target's scheme and the
 * domains in {@code no_proxy}.  It cannot use SOCKS. Thread-safe.
 */
final class ProxiedHttp implements SdkHttpClient {

    private final Apache5HttpClient.Builder builder;
    private final Map<String, String> environment;
    private final Map<ProxyChoice, SdkHttpClient> clients = new HashMap<>();

    interface Resolver {
        InetAddress resolve(String host) throws UnknownHostException;
    }

    ProxiedHttp(Apache5HttpClient.Builder builder, Map<String, String> environment) {
        this.builder = builder;
        this.environment = Map.copyOf(environment);
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {

        try {
            return client(ProxyChoice.of(environment, request.httpRequest().getUri()))
                    .prepareRequest(request);
        } catch (HubException invalidProxy) {
            throw new UncheckedIOException(invalidProxy);
        }
    }

    private synchronized SdkHttpClient client(ProxyChoice choice) {
        return clients.computeIfAbsent(
                choice, key -> builder.proxyConfiguration(configuration(key)).build());
    }

    private static ProxyConfiguration configuration(ProxyChoice choice) {
        boolean proxied = choice.proxy().type() == Proxy.Type.HTTP;
        ProxyConfiguration.Builder configuration = ProxyConfiguration.builder()
                .useEnvironmentVariableValues(false)
                .useSystemPropertyValues(!proxied && !choice.exempt());
        if (proxied && choice.proxy().address() instanceof InetSocketAddress address) {
            configuration
                    .endpoint(endpoint(address, InetAddress::getByName))
                    .username(choice.user())
                    .password(choice.password());
        }
        return configuration.build();
    }

    /** A name with an underscore is no host of a URI, so the SDK would silently use no proxy. It gets the address. */
    static URI endpoint(InetSocketAddress proxy, Resolver resolver) {
        URI named = URI.create("http://" + proxy.getHostString() + ":" + proxy.getPort());
        if (named.getHost() != null) {
            return named;
        }
        try {
            String address = resolver.resolve(proxy.getHostString()).getHostAddress();
            return URI.create(
                    "http://" + (address.contains(":") ? "[" + address + "]" : address) + ":" + proxy.getPort());
        } catch (UnknownHostException e) {
            throw new UncheckedIOException(new HubException(
                    HubException.Kind.FAILED,
                    "the proxy " + proxy.getHostString() + " is an unknown host",
                    "correct the proxy variable or unset it"));
        }
    }

    @Override
    public synchronized void close() {
        clients.values().forEach(SdkHttpClient::close);
    }
}
