package org.steelworks.ops.node.wiring;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.node.http.HttpSettings;

class NodeApiTest {
    private static Config configWith(Map<String, Object> values) {
        return ConfigFactory.parseMap(values).withFallback(ConfigFactory.defaultReference());
    }

    @Test
    void shouldReportAPortInUse() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> tryBind(configWith(Map.of("steel.http.port", taken.getLocalPort()))))
                    .isInstanceOf(NodeFailure.class)
                    .hasMessageContaining("port " + taken.getLocalPort() + " of 127.0.0.1 cannot be bound")
                    .hasMessageContaining("--port");
        }
        assertThatCode(() -> tryBind(configWith(Map.of("steel.http.port", 0)))).doesNotThrowAnyException();
    }

    @Test
    void shouldReportAnInvalidSetting() {
        assertThatThrownBy(() -> tryBind(configWith(Map.of("steel.http.host", "0.0.0.0"))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("steel.http.host is 0.0.0.0")
                .hasMessageContaining("127.0.0.1");
        assertThatThrownBy(() -> tryBind(configWith(Map.of("steel.http.idle-timeout", "10s"))))
                .hasMessage("steel.http.idle-timeout is 10000 ms: it must be longer than 15 s");
    }

    private static void tryBind(Config config) {
        for (HttpSettings http : NodeApi.servers(config)) {
            try (ServerSocket probe = new ServerSocket()) {
                probe.bind(new InetSocketAddress(http.bind(), http.port()));
            } catch (IOException e) {
                throw NodeApi.bindFailure(http, e);
            }
        }
    }
}
