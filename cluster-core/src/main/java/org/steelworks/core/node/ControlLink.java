package org.steelworks.core.node;

import com.typesafe.config.Config;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Configures the transport between nodes, and between a node and its workers. Plain TCP is allowed only on loopback,
 * and all other addresses require mutual TLS.
 */
public final class ControlLink {
    private ControlLink() {}

    /**
     * Returns the Pekko transport settings.
     *
     * @param tls {@code steel.cluster.tls}
     * @param host the local address
     * @throws IllegalArgumentException if the address is not loopback and TLS is not configured
     */
    public static Map<String, Object> transportSettings(Config tls, String host) {
        String keyStore = tls.getString("key-store");
        if (keyStore.isEmpty()) {
            if (!isLoopback("steel.node.host", host)) {
                throw new IllegalArgumentException("steel.node.host is " + host
                        + " and steel.cluster.tls.key-store is empty: nodes require TLS on addresses other than"
                        + " loopback");
            }
            return Map.of("pekko.remote.artery.transport", "tcp");
        }
        String password;
        try {
            password = Files.readString(Path.of(tls.getString("password-file"))).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "steel.cluster.tls.password-file " + tls.getString("password-file") + " cannot be read", e);
        }
        String enginePrefix = "pekko.remote.artery.ssl.config-ssl-engine.";
        Map<String, Object> values = new HashMap<>();
        values.put("pekko.remote.artery.transport", "tls-tcp");
        values.put("pekko.remote.artery.ssl.ssl-engine-provider", LinkTls.class.getName());
        values.put("pekko.actor.serializers.pekko-cluster", JoinGate.class.getName());
        values.put(enginePrefix + "key-store", keyStore);
        values.put(enginePrefix + "key-store-password", password);
        values.put(enginePrefix + "key-password", password);
        values.put(enginePrefix + "trust-store", tls.getString("trust-store"));
        values.put(enginePrefix + "trust-store-password", password);
        values.put(enginePrefix + "protocol", "TLSv1.3");
        values.put(enginePrefix + "enabled-algorithms", List.of("TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256"));
        values.put(enginePrefix + "require-mutual-authentication", "on");
        values.put(enginePrefix + "hostname-verification", "on");
        return values;
    }

    /** The Pekko settings for {@code steel.node.bind}, which may be empty. */
    static Map<String, Object> bindSettings(Config tls, String bind) {
        if (!bind.isEmpty()
                && !isLoopback(NodeSettings.BIND, bind)
                && tls.getString("key-store").isEmpty()) {
            throw new IllegalArgumentException(NodeSettings.BIND + " is " + bind
                    + " and steel.cluster.tls.key-store is empty: nodes require TLS on addresses other than"
                    + " loopback");
        }
        return Map.of("pekko.remote.artery.bind.hostname", bind);
    }

    private static boolean isLoopback(String key, String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(key + " is " + host + ", which cannot be resolved", e);
        }
    }
}
