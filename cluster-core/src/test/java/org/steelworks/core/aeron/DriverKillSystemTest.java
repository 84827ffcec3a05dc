package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;

/**
 * Tests that peers detect a killed media driver and that the next driver removes its folder. The driver runs in a
 * separate process, as in production.
 */
@InterruptAfter(90)
@Faults(43)
class DriverKillSystemTest {
    @TempDir
    private Path folder;

    private Process process;
    private Path driverFolder;

    @BeforeEach
    void startDriver() throws Exception {
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--add-opens",
                        "java.base/jdk.internal.misc=ALL-UNNAMED",
                        "-Xmx128m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        DriverProcess.class.getName(),
                        folder.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        BufferedReader output =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
        String line = output.readLine();
        while (line != null && !line.startsWith(folder.toString())) {
            line = output.readLine();
        }
        assertThat(line).as("the driver's folder").isNotNull();
        driverFolder = Path.of(line);
    }

    @AfterEach
    void stopDriver() throws Exception {
        process.destroyForcibly();
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void shouldLoseTheDataPlaneWhenItsDriverIsKilledAndCleanUpAtTheNextStart() throws Exception {
        AeronSettings settings = TestPeer.settings(folder, "driver-timeout = 5 s");
        TestPeer first = TestPeer.open("a", 1, settings, driverFolder, LinkFaults.NONE);
        TestPeer second = TestPeer.open("b", 2, settings, driverFolder, LinkFaults.NONE);
        TestPeer.connect(first, second);

        process.destroyForcibly();

        assertThatThrownBy(() -> TestPeer.await("the loss", () -> false, first, second))
                .isInstanceOf(DataPlaneLost.class)
                .hasMessageContaining(driverFolder.toString())
                .hasMessageContaining("timeout=5000ms");
        first.close();
        second.close();
        try (MediaDriverOwner next = MediaDriverOwner.start(settings, "node-1", 1)) {
            assertThat(driverFolder).doesNotExist();
            assertThat(next.driverFolder()).isDirectory();
        }
    }
}
