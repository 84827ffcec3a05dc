package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HttpSettingsTest {
    private static HttpSettings settingsWith(Map<String, Object> values) {
        return HttpSettings.from(ConfigFactory.parseMap(values).withFallback(ConfigFactory.defaultReference()));
    }

    @Test
    void shouldReadEveryKey() {
        Config http = ConfigFactory.defaultReference().getConfig("steel.http");
        assertThat(http.entrySet())
                .extracting(Map.Entry::getKey)
                .containsExactlyInAnyOrder(
                        "host",
                        "port",
                        "tls.key-store",
                        "tls.password-file",
                        "tls.host",
                        "max-connections",
                        "body-timeout",
                        "idle-timeout");

        HttpSettings settings = settingsWith(Map.of(
                "steel.http.host", "localhost",
                "steel.http.port", 7601,
                "steel.http.max-connections", 5,
                "steel.http.body-timeout", "3s",
                "steel.http.idle-timeout", "40s"));

        assertThat(settings.host()).isEqualTo("localhost");
        assertThat(settings.port()).isEqualTo(7601);
        assertThat(settings.maxConnections()).isEqualTo(5);
        assertThat(settings.bodyTimeout()).isEqualTo(Duration.ofSeconds(3));
        assertThat(settings.idleTimeout()).isEqualTo(Duration.ofSeconds(40));
    }

    @Test
    void shouldRefuseToListenBeyondLoopbackWithoutTls() {
        assertThatThrownBy(() -> settingsWith(Map.of("steel.http.host", "0.0.0.0")))
                .hasMessageContaining("steel.http.host")
                .hasMessageContaining("TLS");
    }

    @Test
    void shouldRequireAKeyStoreForTheExternalListener() {
        Config config = ConfigFactory.parseMap(Map.of("steel.http.tls.host", "10.0.0.1"))
                .withFallback(ConfigFactory.defaultReference());

        assertThatThrownBy(() -> HttpSettings.external(config))
                .hasMessageContaining("steel.http.tls.host is 10.0.0.1 and steel.http.tls.key-store is empty");
        assertThatThrownBy(
                        () -> HttpSettings.external(ConfigFactory.parseMap(Map.of("steel.http.tls.host", "127.0.0.1"))
                                .withFallback(ConfigFactory.defaultReference())))
                .hasMessageContaining("as steel.http.host");
        assertThat(HttpSettings.external(ConfigFactory.defaultReference())).isEmpty();
    }

    @Test
    void shouldNameTheKeyStoreThatCannotBeRead() {
        assertThatThrownBy(() -> settingsWith(Map.of("steel.http.tls.key-store", "/none.p12")))
                .hasMessageContaining("/none.p12");
    }
}
