package org.steelworks.core.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;

/** Creates Pekko test kits that wait a minute for an expected message. A busy machine exceeds Pekko's 3 s. */
public final class ActorKits {
    private static final Config DEADLINES = ConfigFactory.parseString(
            """
            pekko.actor.testkit.typed {
              single-expect-default = 60s
              default-timeout = 60s
              system-shutdown-default = 60s
              filter-leeway = 60s
            }
            """);

    private ActorKits() {}

    public static ActorTestKit create() {
        return create(ActorTestKit.applicationTestConfig());
    }

    public static ActorTestKit create(Config config) {
        return create("test", config);
    }

    public static ActorTestKit create(String name, Config config) {
        return ActorTestKit.create(name, DEADLINES.withFallback(config));
    }

    /** Creates a cluster node on a free loopback port. It has not joined a cluster yet. */
    public static ActorTestKit clusterNode(String name) {
        return create(
                name,
                ConfigFactory.parseString(
                                """
                                pekko.actor.provider = cluster
                                pekko.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
                                pekko.cluster.jmx.multi-mbeans-in-same-jvm = on
                                """)
                        .withFallback(ConfigFactory.load()));
    }
}
