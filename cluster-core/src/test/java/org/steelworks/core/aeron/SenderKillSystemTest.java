package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import io.aeron.Aeron;
import io.aeron.driver.status.SystemCounterDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;

/**
 * Kills a sender between the claim and the commit of a frame. That frame is never read, but earlier frames are. Other
 * senders are not blocked, before or after the driver times the sender out.
 */
@InterruptAfter(120)
@Faults(46)
class SenderKillSystemTest {
    @TempDir
    private Path folder;

    @Test
    void shouldNeverReadAKilledSendersUncommittedFrame() throws Exception {
        AeronSettings settings = TestPeer.settings(folder, "client-timeout = 8 s");
        try (MediaDriverOwner driver = MediaDriverOwner.start(settings, "node-1", 1);
                TestPeer reader = TestPeer.open("a", 1, settings, driver.driverFolder(), LinkFaults.NONE);
                TestPeer other = TestPeer.open("c", 3, settings, driver.driverFolder(), LinkFaults.NONE);
                Aeron monitorClient = Aeron.connect(new Aeron.Context()
                        .aeronDirectoryName(driver.driverFolder().toString())
                        .epochClock(DriverClock.of(driver.driverFolder())))) {
            for (int item = 0; item < 4; item++) {
                reader.expect(ClaimingProcess.key(item), ClaimingProcess.BYTES);
            }
            Process sender = sender(driver.driverFolder(), settings.ipcTermBytes());
            try {
                // Keep polling, or the driver would time out the readers too.
                InputStream output = sender.getInputStream();
                TestPeer.await("its claim", () -> available(output) >= "claimed".length(), reader, other);
            } finally {
                sender.destroyForcibly();
                assertThat(sender.waitFor(30, TimeUnit.SECONDS)).isTrue();
            }

            TestPeer.await("the whole frame", () -> reader.hasReceived(ClaimingProcess.key(0)), reader, other);
            TestPeer.connect(reader, other);
            other.send(reader, ClaimingProcess.key(2), TestPeer.randomBytes(ClaimingProcess.BYTES, 2));
            TestPeer.await(
                    "a frame beside the open claim", () -> reader.hasReceived(ClaimingProcess.key(2)), reader, other);
            int timeoutCounterId = SystemCounterDescriptor.CLIENT_TIMEOUTS.id();
            TestPeer.await(
                    "that the driver gives the sender up",
                    () -> monitorClient.countersReader().getCounterValue(timeoutCounterId) > 0,
                    reader,
                    other);
            other.send(reader, ClaimingProcess.key(3), TestPeer.randomBytes(ClaimingProcess.BYTES, 3));
            TestPeer.await("a frame after it", () -> reader.hasReceived(ClaimingProcess.key(3)), reader, other);

            assertThat(reader.hasReceived(ClaimingProcess.key(1))).isFalse();
            assertThat(reader.plane().counters().refused()).isZero();
        }
    }

    private static int available(InputStream output) {
        try {
            return output.available();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Process sender(Path driver, int termBytes) throws Exception {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--add-opens",
                        "java.base/jdk.internal.misc=ALL-UNNAMED",
                        "-Xmx128m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ClaimingProcess.class.getName(),
                        driver.toString(),
                        Integer.toString(termBytes),
                        "1")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
