package org.steelworks.ops.node.http;

import com.typesafe.config.Config;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.steelworks.core.node.NodeSettings;
import org.steelworks.ops.platform.http.Listening;

/**
 * The settings of an HTTP server ({@code steel.http}).
 *
 * @param bind the local address to listen on
 * @param sharesPort whether the HTTP and HTTPS servers listen on overlapping addresses
 * @param tls the TLS context, or empty for plain HTTP, which is allowed only on a loopback address
 */
public record HttpSettings(
        String host,
        String bind,
        boolean sharesPort,
        int port,
        Optional<SSLContext> tls,
        int maxConnections,
        Duration bodyTimeout,
        Duration idleTimeout) {

    private static final String TLS_HOST = "tls.host";

    /**
     * Reads {@code steel.http}: the server at {@code steel.http.host}.
     *
     * @throws IllegalArgumentException naming the key, its value and what is allowed
     */
    public static HttpSettings from(Config root) {
        Config http = root.getConfig("steel.http");
        String host = http.getString("host");
        Optional<SSLContext> tls = http.getString(TLS_HOST).isEmpty() ? tls(http.getConfig("tls")) : Optional.empty();
        if (tls.isEmpty() && !Listening.isLoopback(host)) {
            throw new IllegalArgumentException("steel.http.host is " + host
                    + " and steel.http.tls.key-store is empty: the API requires TLS on addresses other than"
                    + " loopback. Set it to a PKCS12 file with the server's key, or set steel.http.host to"
                    + " 127.0.0.1");
        }
        return forHost(root, host, tls);
    }

    /**
     * Reads the settings of the second server, at {@code steel.http.tls.host}. Returns empty if that is not set.
     *
     * @throws IllegalArgumentException naming the key, its value and what is allowed
     */
    public static Optional<HttpSettings> external(Config root) {
        Config http = root.getConfig("steel.http");
        String host = http.getString(TLS_HOST);
        if (host.isEmpty()) {
            return Optional.empty();
        }
        if (host.equals(http.getString("host"))) {
            throw new IllegalArgumentException("steel.http.tls.host is " + host
                    + ", the same as steel.http.host: leave it empty to use TLS on that address, or give another"
                    + " address");
        }
        Optional<SSLContext> tls = tls(http.getConfig("tls"));
        if (tls.isEmpty()) {
            throw new IllegalArgumentException("steel.http.tls.host is " + host
                    + " and steel.http.tls.key-store is empty: set it to a PKCS12 file with the server's key");
        }
        return Optional.of(forHost(root, host, tls));
    }

    private static HttpSettings forHost(Config root, String host, Optional<SSLContext> tls) {
        Config http = root.getConfig("steel.http");
        String bind = root.getString(NodeSettings.BIND);
        String advertised = bind.isEmpty() ? null : root.getString("steel.node.host");
        return new HttpSettings(
                host,
                tls.isPresent() && host.equals(advertised) ? bind : host,
                bind.equals("0.0.0.0") && http.getString(TLS_HOST).equals(advertised),
                intInRange(http, "port", 0, 65_535),
                tls,
                intInRange(http, "max-connections", 1, Integer.MAX_VALUE),
                durationAbove(http, "body-timeout", Duration.ZERO),
                durationAbove(http, "idle-timeout", EventStream.HEARTBEAT));
    }

    private static int intInRange(Config http, String key, int min, int max) {
        int value = http.getInt(key);
        if (value < min || value > max) {
            throw new IllegalArgumentException(
                    "steel.http." + key + " is " + value + ": give a value from " + min + " to " + max);
        }
        return value;
    }

    private static Duration durationAbove(Config http, String key, Duration lowerBound) {
        Duration value = http.getDuration(key);
        if (value.compareTo(lowerBound) <= 0) {
            throw new IllegalArgumentException("steel.http." + key + " is " + value.toMillis()
                    + " ms: it must be longer than " + lowerBound.toSeconds() + " s");
        }
        return value;
    }

    private static Optional<SSLContext> tls(Config tls) {
        String file = tls.getString("key-store");
        return file.isEmpty()
                ? Optional.empty()
                : Optional.of(Listening.tls(
                        Path.of(file), Path.of(tls.getString("password-file")), "steel.http.tls.key-store"));
    }
}
