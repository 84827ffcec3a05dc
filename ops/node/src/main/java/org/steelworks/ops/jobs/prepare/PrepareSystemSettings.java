package org.steelworks.ops.jobs.prepare;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.Map;

/** Settings of the actor system for in-process preprocessing, without remoting or clustering. */
final class PrepareSystemSettings {
    /** Threads for the coordinator, two concurrent units and their streams. Operators have their own threads. */
    private static final int BLOCKING_THREADS = 8;

    private PrepareSystemSettings() {}

    /** @param modules the class loader from which settings are loaded */
    static Config config(ClassLoader modules) {
        return ConfigFactory.parseMap(Map.of(
                        "pekko.actor.provider", "local",
                        "pekko.loglevel", "WARNING",
                        "pekko.stdout-loglevel", "OFF",
                        "pekko.log-dead-letters", "off",
                        "pekko.log-dead-letters-during-shutdown", "off",
                        "pekko.coordinated-shutdown.run-by-jvm-shutdown-hook", "off",
                        "pekko.actor.default-blocking-io-dispatcher.thread-pool-executor.fixed-pool-size",
                                BLOCKING_THREADS))
                .withFallback(ConfigFactory.load(modules).withoutPath("pekko.remote"));
    }
}
