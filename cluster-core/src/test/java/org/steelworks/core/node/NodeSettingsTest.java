package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValueFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeSettingsTest {
    @TempDir
    Path folder;

    /** Returns a non-default value for every node, cluster and jobs setting. */
    private Map<String, Object> nonDefaultValues() throws Exception {
        Path password = Files.writeString(folder.resolve("password"), "canary");
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("steel.node.name", "beta");
        values.put("steel.node.dir", folder.resolve("other").toString());
        values.put("steel.node.host", "localhost");
        values.put("steel.node.bind", "127.0.0.2");
        values.put("steel.node.port", 7609);
        values.put("steel.node.data-port", 7710);
        values.put("steel.node.roles", List.of("gpu"));
        values.put("steel.cluster.name", "mill");
        values.put("steel.cluster.seed-nodes", List.of("127.0.0.1:7601"));
        values.put("steel.cluster.control-nodes", 3);
        values.put("steel.cluster.stable-after", "10s");
        values.put("steel.cluster.heartbeat-pause", "9s");
        values.put("steel.cluster.join-timeout", "50s");
        values.put("steel.cluster.tls.key-store", "/keys/node.p12");
        values.put("steel.cluster.tls.trust-store", "/keys/ca.p12");
        values.put("steel.cluster.tls.password-file", password.toString());
        values.put("steel.jobs.dir", "/shared/jobs");
        values.put("steel.jobs.copies", true);
        values.put("steel.jobs.database.kind", "postgresql");
        values.put("steel.jobs.database.url", "jdbc:postgresql://127.0.0.1/steel");
        values.put("steel.jobs.database.user", "steel");
        values.put("steel.jobs.database.password-file", password.toString());
        values.put("steel.jobs.database.connections", 4);
        values.put("steel.jobs.policy", "queue");
        values.put("steel.jobs.max-queued", 7);
        values.put("steel.jobs.max-running", 2);
        values.put("steel.jobs.run-restarts", 5);
        values.put("steel.jobs.restart-backoff", "2s");
        return values;
    }

    /** Returns the other settings that {@code key} needs in order to take effect. */
    private Map<String, Object> prerequisites(String key, Map<String, Object> nonDefaultValues) {
        Map<String, Object> values = new LinkedHashMap<>();
        if (key.startsWith("steel.cluster.tls")) {
            nonDefaultValues.forEach((other, value) -> {
                if (other.startsWith("steel.cluster.tls")) {
                    values.put(other, value);
                }
            });
        }
        if (key.equals("steel.cluster.seed-nodes")) {
            values.put("steel.node.port", 7600);
        }
        if (key.equals("steel.jobs.database.kind")) {
            values.put("steel.jobs.database.url", "jdbc:x");
        }
        if (key.equals("steel.jobs.copies")) {
            values.put("steel.jobs.database.kind", "postgresql");
            values.put("steel.jobs.database.url", "jdbc:x");
        }
        return values;
    }

    private String renderEffectiveSettings(Map<String, Object> values) {
        NodeSettings settings =
                NodeSettings.from(ConfigFactory.parseMap(values).withFallback(ConfigFactory.defaultReference()));
        Config pekko = settings.bootstrap().config().get().withoutPath("steel");
        return settings.toString().replaceAll("pekko=[^]]*", "")
                + settings.jobs()
                + pekko.root().render(ConfigRenderOptions.concise());
    }

    @Test
    void shouldApplyEveryKeyOfTheReferenceConfig() throws Exception {
        Map<String, Object> nonDefaultValues = nonDefaultValues();
        Config reference = ConfigFactory.defaultReference();
        Set<String> keys = new TreeSet<>();
        for (String section : List.of("steel.node", "steel.cluster", "steel.jobs")) {
            reference.getConfig(section).entrySet().forEach(entry -> keys.add(section + "." + entry.getKey()));
        }
        assertThat(keys).isEqualTo(new TreeSet<>(nonDefaultValues.keySet()));

        for (String key : keys) {
            Map<String, Object> withOverride = prerequisites(key, nonDefaultValues);
            withOverride.put(key, nonDefaultValues.get(key));
            Map<String, Object> baseline = prerequisites(key, nonDefaultValues);
            baseline.put(key, ConfigValueFactory.fromAnyRef(reference.getAnyRef(key)));
            if (key.equals("steel.cluster.tls.key-store") || key.equals("steel.cluster.tls.password-file")) {
                baseline.put(
                        key,
                        key.endsWith("file")
                                ? Files.writeString(folder.resolve("p2"), "x").toString()
                                : "/other");
            }
            assertThat(renderEffectiveSettings(withOverride)).as(key).isNotEqualTo(renderEffectiveSettings(baseline));
        }
    }

    @Test
    void shouldNotShowPasswords() throws Exception {
        Map<String, Object> values = nonDefaultValues();
        values.put("steel.node.port", 7600);

        NodeSettings settings =
                NodeSettings.from(ConfigFactory.parseMap(values).withFallback(ConfigFactory.defaultReference()));

        assertThat(settings.toString()).doesNotContain("canary");
        assertThat(settings.jobs().toString()).doesNotContain("canary");
    }

    @Test
    void shouldRequireAFixedPortOnAControlNodeWithSeeds() {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("steel.cluster.seed-nodes", List.of("127.0.0.1:7601"));
        values.put("steel.node.roles", List.of("data"));
        Config reference = ConfigFactory.defaultReference();

        assertThat(NodeSettings.from(ConfigFactory.parseMap(values).withFallback(reference))
                        .port())
                .isZero();

        values.put("steel.node.roles", List.of("control", "data"));
        assertThatThrownBy(
                        () -> NodeSettings.from(ConfigFactory.parseMap(values).withFallback(reference)))
                .hasMessageContaining("needs a fixed port");
    }

    /** Nodes often start together, so an early node must not wait long before it retries the cluster. */
    @Test
    void shouldRetryJoiningSoonerOnNonControlNodes() {
        assertThat(joinRetryInterval("data"))
                .isLessThan(joinRetryInterval("control"))
                .isLessThan(Duration.ofSeconds(3));
    }

    private static Duration joinRetryInterval(String role) {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("steel.node.roles", List.of(role));
        values.put("steel.node.port", 7600);
        values.put("steel.cluster.seed-nodes", List.of("127.0.0.1:7601"));
        Config config = ConfigFactory.parseMap(values).withFallback(ConfigFactory.defaultReference());
        return NodeSettings.from(config).bootstrap().config().get().getDuration("pekko.cluster.seed-node-timeout");
    }
}
