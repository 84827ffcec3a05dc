package org.steelworks.ops.jobs.prepare;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class LocalPekkoClassLoaderTest {
    private final ClassLoader parent = LocalPekkoClassLoaderTest.class.getClassLoader();
    private final ClassLoader filteringLoader = LocalPekkoClassLoader.of(parent);

    @Test
    void shouldExposeOnlyActorAndStreamSettings() throws Exception {
        assertThat(Collections.list(filteringLoader.getResources("reference.conf")))
                .extracting(URL::toString)
                .hasSize(3)
                .allSatisfy(url ->
                        assertThat(url).matches("jar:file:.*/pekko-(actor|actor-typed|stream)_[^/]*!/reference.conf"));
        assertThat(Collections.list(parent.getResources("reference.conf"))).hasSizeGreaterThan(3);
    }

    @Test
    void shouldHideClusterSettings() {
        Config config = PrepareSystemSettings.config(filteringLoader);

        assertThat(config.hasPath("pekko.remote")).isFalse();
        assertThat(config.hasPath("pekko.cluster")).isFalse();
        assertThat(config.getConfig("pekko.actor.serializers").root().keySet())
                .doesNotContain("jackson-json", "daemon-create", "replicated-data")
                .contains("typed-misc", "pekko-stream-ref");
        assertThat(config.getInt("pekko.actor.default-blocking-io-dispatcher.thread-pool-executor.fixed-pool-size"))
                .isEqualTo(8);
    }

    @Test
    void shouldLeaveClassesAndOtherFilesToTheParent() throws Exception {
        assertThat(filteringLoader.loadClass(Config.class.getName())).isSameAs(Config.class);
        assertThat(filteringLoader.getResource("version.conf")).isEqualTo(parent.getResource("version.conf"));
    }

    @Test
    void shouldStillReadTheUsersSettings() throws Exception {
        try (URLClassLoader userLoader = new URLClassLoader(
                new URL[] {LocalPekkoClassLoaderTest.class.getResource("/local-modules/")}, parent)) {
            Config config = PrepareSystemSettings.config(LocalPekkoClassLoader.of(userLoader));

            assertThat(config.getString("pekko.actor.default-dispatcher.throughput"))
                    .isEqualTo("7");
        }
    }
}
