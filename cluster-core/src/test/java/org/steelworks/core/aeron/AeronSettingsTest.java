package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class AeronSettingsTest {
    private static final Path FOLDER = Path.of("/dev/shm");

    @Test
    void shouldReadTheDefaultSettings() {
        AeronSettings defaults = AeronSettings.from(ConfigFactory.defaultReference());

        assertThat(defaults.folder()).isEqualTo(FOLDER);
        assertThat(defaults.threading()).isEqualTo(AeronSettings.Threading.SHARED);
        assertThat(defaults.ipcTermBytes()).isEqualTo(4 << 20);
        assertThat(defaults.udpMtuBytes()).isEqualTo(1408);
        assertThat(defaults.driverTimeoutMs()).isEqualTo(Duration.ofSeconds(10).toMillis());
        assertThat(defaults.forceUdp()).isFalse();
        assertThat(defaults.shareMemory()).isTrue();
    }

    @Test
    void shouldHaveAKeyForEverySettingAndASettingForEveryKey() {
        assertThat(ConfigFactory.defaultReference()
                        .getConfig("steel.aeron")
                        .root()
                        .keySet())
                // Minus one, because bind is configured under steel.node.
                .hasSize(AeronSettings.class.getRecordComponents().length - 1);
    }

    @Test
    void shouldRejectInvalidSettings() {
        assertThatThrownBy(() -> TestPeer.settings(FOLDER, "ipc-term = 5 MiB")).hasMessageContaining("ipc-term");
        assertThatThrownBy(() -> TestPeer.settings(FOLDER, "udp-mtu = 1400")).hasMessageContaining("udp-mtu");
        assertThatThrownBy(() -> TestPeer.settings(FOLDER, "ipc-term = 64 KiB")).hasMessageContaining("ipc-mtu");
        assertThatThrownBy(() -> TestPeer.settings(FOLDER, "queued-items = 0")).hasMessageContaining("queued-items");
        assertThatThrownBy(() -> TestPeer.settings(FOLDER, "reopen-last = 1 ms"))
                .hasMessageContaining("reopen-last");
        assertThatThrownBy(() -> TestPeer.settings(FOLDER, "client-timeout = 1 s"))
                .hasMessageContaining("client-timeout");
    }
}
