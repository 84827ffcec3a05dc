package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.frame.LocationFrame;
import org.steelworks.core.testkit.InterruptAfter;

/** Tests reading shared-memory items before and after the sending process is killed. */
@InterruptAfter(90)
class SharedMemoryKillSystemTest {
    @TempDir
    private Path folder;

    private Process process;

    @AfterEach
    void stop() throws Exception {
        process.destroyForcibly();
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void shouldReadOnlyTheIntactItemsOfAKilledSender() throws Exception {
        Path driver = folder.resolve("aeron");
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--add-opens",
                        "java.base/jdk.internal.misc=ALL-UNNAMED",
                        "--add-opens",
                        "java.base/java.nio=ALL-UNNAMED",
                        "-Xmx128m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SharingProcess.class.getName(),
                        driver.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        BufferedReader output =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
        LocationFrame unchanged = parseLocation(output.readLine());
        LocationFrame overwritten = parseLocation(output.readLine());
        assertThat(output.readLine()).isEqualTo("ready");
        SharedFiles files = new SharedFiles(driver);
        SharedReader reader = new SharedReader(files);
        ByteBuffer destination = ByteBuffer.allocateDirect(SharingProcess.BYTES);
        assertThat(reader.copy(unchanged, destination)).isTrue();

        process.destroyForcibly();
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();

        destination.clear().put(new byte[SharingProcess.BYTES]).clear();
        assertThat(reader.copy(unchanged, destination)).isTrue();
        assertThat(destination).isEqualTo(TestPeer.randomBytes(SharingProcess.BYTES, SharingProcess.SEED));
        assertThat(reader.copy(overwritten, destination)).isFalse();

        new SharedMemory(true, files).close();
        reader.unmapAll();
        assertThat(reader.copy(unchanged, destination)).isFalse();
        try (Stream<Path> all = Files.list(folder)) {
            assertThat(all).isEmpty();
        }
    }

    private static LocationFrame parseLocation(String line) {
        return LocationFrame.decode(ByteBuffer.wrap(HexFormat.of().parseHex(line)))
                .orElseThrow();
    }
}
