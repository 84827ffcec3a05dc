package org.steelworks.ops.serve;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.util.Map;

/** Settings of the server's actor system, which has no remoting and no cluster, and of its HTTP side. */
public final class ServeSystemSettings {
    /** The server must keep reading while it handles a request, or it would not notice a disconnect. */
    static final int PIPELINING_LIMIT = 2;

    private ServeSystemSettings() {}

    /**
     * Returns the configuration. Timeouts are off because generation can take any time; {@link IdleConnection} closes
     * unused connections.
     */
    static Config config() {
        return ConfigFactory.parseMap(Map.of(
                        "pekko.actor.provider", "local",
                        "pekko.loglevel", "WARNING",
                        "pekko.log-dead-letters", "off",
                        "pekko.log-dead-letters-during-shutdown", "off",
                        "pekko.coordinated-shutdown.run-by-jvm-shutdown-hook", "off",
                        "pekko.http.server.request-timeout", "infinite",
                        "pekko.http.server.idle-timeout", "infinite",
                        "pekko.http.server.pipelining-limit", PIPELINING_LIMIT,
                        "pekko.http.server.max-connections", 4096))
                .withFallback(ConfigFactory.load().withoutPath("pekko.remote"));
    }

    /**
     * Parses a size such as {@code 8GiB} into bytes.
     *
     * @throws IllegalArgumentException if it is not a valid size
     */
    public static long bytes(String size) {
        try {
            return ConfigFactory.parseMap(Map.of("size", size)).getBytes("size");
        } catch (ConfigException e) {
            throw new IllegalArgumentException("'" + size + "' is not a size: give one such as 8GiB", e);
        }
    }
}
