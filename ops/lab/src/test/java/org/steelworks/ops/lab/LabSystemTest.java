package org.steelworks.ops.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.platform.machine.LinkRate;

/**
 * Tests the file system isolation and network faults of a {@link Lab}, by running commands on its simulated machines.
 * Needs root.
 */
@Tag("needs-root")
class LabSystemTest {
    private static final int CLOSED_PORT = 9;

    @TempDir
    Path dir;

    private Lab lab;

    @BeforeEach
    void setUp() throws IOException {
        lab = new Lab(dir.resolve("machines"));
        lab.add();
        lab.add();
    }

    @AfterEach
    void tearDown() throws IOException {
        lab.close();
    }

    private String runOn(int machine, String script) throws IOException, InterruptedException {
        Process process = lab.wrapCommand(machine, new ProcessBuilder("bash", "-c", script))
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output;
    }

    /** Returns whether machine 1 can reach machine 2. A refused connection proves that it can. */
    private boolean isReachable() throws IOException, InterruptedException {
        return runOn(1, "timeout 2 bash -c ': > /dev/tcp/" + lab.address(2) + "/" + CLOSED_PORT + "'")
                .contains("Connection refused");
    }

    @Test
    void shouldIsolateEachMachinesFolders() throws Exception {
        runOn(1, "echo mine > note && echo mine > /dev/shm/note");

        assertThat(Files.readString(lab.folder(1).resolve("note"))).isEqualTo("mine\n");
        assertThat(runOn(2, "ls " + lab.folder(1) + " /dev/shm"))
                .contains("No such file")
                .doesNotContain("note\n");
        assertThat(Path.of("/dev/shm/note")).doesNotExist();
    }

    @Test
    void shouldDisconnectThrottleAndRestoreALink() throws Exception {
        assertThat(isReachable()).isTrue();

        lab.disconnect(2);
        assertThat(isReachable()).isFalse();
        lab.heal(2);
        assertThat(isReachable()).isTrue();

        lab.throttle(2, LinkRate.of("10Mbit"));
        assertThat(runOn(2, "tc qdisc show dev wire")).contains("rate 10Mbit");
        assertThat(isReachable()).isTrue();
        lab.block(2, 7710, 7711);
        assertThat(runOn(2, "ip rule show")).contains("dport 7710-7711");
        lab.heal(2);
        assertThat(runOn(2, "tc qdisc show dev wire && ip rule show")).doesNotContain("10Mbit", "7710");
    }
}
