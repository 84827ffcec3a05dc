package org.steelworks.ops.node.http;

import com.typesafe.config.Config;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.steelworks.core.node.NodeSettings;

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
        if (tls.isEmpty() && !isLoopback(host)) {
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

    public static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(
                    "the host " + host + " cannot be resolved: give this machine's name or address", e);
        }
    }

    private static Optional<SSLContext> tls(Config tls) {
        String file = tls.getString("key-store");
        return file.isEmpty()
                ? Optional.empty()
                : Optional.of(tls(Path.of(file), Path.of(tls.getString("password-file")), "steel.http.tls.key-store"));
    }

    /**
     * Creates a TLS context from a PKCS12 file.
     *
     * @param setting the name of the file's setting, for error messages
     * @throws IllegalArgumentException if the file cannot be used
     */
    public static SSLContext tls(Path keyStore, Path passwordFile, String setting) {
        try (InputStream in = Files.newInputStream(keyStore)) {
            char[] password = Files.readString(passwordFile).strip().toCharArray();
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(in, password);
            KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
            keys.init(store, password);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), null, null);
            return context;
        } catch (IOException e) {
            throw new IllegalArgumentException(
                    setting + ": the key-store " + keyStore + " cannot be read with the password in '" + passwordFile
                            + "' (" + e + "): check both files",
                    e);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(setting + " " + keyStore + " holds no usable key", e);
        }
    }
}
