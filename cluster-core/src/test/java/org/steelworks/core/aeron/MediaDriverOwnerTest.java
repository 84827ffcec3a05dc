package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;

@InterruptAfter(60)
class MediaDriverOwnerTest {
    @TempDir
    private Path folder;

    @Test
    void shouldRemoveOnlyTheFoldersOfDeadProcesses() throws Exception {
        Process killed = new ProcessBuilder("sleep", "60").start();
        Path stale =
                createDriverFolder(killed.pid(), ProcessStart.of(killed.pid()).orElseThrow());
        Files.createDirectories(stale.resolve("aeron/publications"));
        Files.writeString(stale.resolve("aeron/publications/1.logbuffer"), "x");
        killed.destroyForcibly();
        assertThat(killed.waitFor(60, TimeUnit.SECONDS)).isTrue();
        Process running = new ProcessBuilder("sleep", "60").start();
        try {
            Path kept = createDriverFolder(
                    running.pid(), ProcessStart.of(running.pid()).orElseThrow());
            Path reusedPid = createDriverFolder(running.pid(), 1);
            Path unrelated = Files.createDirectory(folder.resolve("steel-notes"));

            try (MediaDriverOwner owner = start(1)) {
                assertThat(owner.driverFolder()).isDirectory();
                assertThat(stale).doesNotExist();
                assertThat(reusedPid).doesNotExist();
                assertThat(kept).isDirectory();
                assertThat(unrelated).isDirectory();
            }
        } finally {
            running.destroyForcibly();
        }
    }

    @Test
    void shouldCreateAnOwnerOnlyFolderAndRemoveItOnClose() throws Exception {
        Path nodeFolder;
        try (MediaDriverOwner owner = start(1)) {
            nodeFolder = owner.driverFolder().getParent();
            long pid = ProcessHandle.current().pid();
            assertThat(nodeFolder.getFileName().toString())
                    .matches("steel-\\d+-node-1-" + pid + "-"
                            + ProcessStart.of(pid).orElseThrow());
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(nodeFolder)))
                    .isEqualTo("rwx------");
            assertThat(owner.errors()).isZero();
        }
        assertThat(nodeFolder).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"1100 ms", "15 s", "10 m"})
    void shouldStartWithAnyClientTimeout(String clientTimeout) {
        AeronSettings settings = TestPeer.settings(folder, "client-timeout = " + clientTimeout);

        try (MediaDriverOwner owner = MediaDriverOwner.start(settings, "node-1", 1)) {
            assertThat(owner.driverFolder()).isDirectory();
        }
    }

    @Test
    @Faults(44)
    void shouldReportTheRequiredSpaceIfTooLittleIsFree() {
        assertThatThrownBy(() -> start(1L << 60))
                .isInstanceOf(MediaDriverStartException.class)
                .hasMessageContaining(folder.toString())
                .hasMessageContaining("need 1099511627776 MiB")
                .hasMessageContaining("--shm-size");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void shouldStayWithinTheSharedMemoryEstimate() throws IOException {
        try (MediaDriverOwner owner = start(1);
                Stream<Path> files = Files.walk(owner.driverFolder())) {
            long usedBytes = files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();

            assertThat(usedBytes)
                    .isPositive()
                    .isLessThanOrEqualTo(StreamPlan.sharedMemoryBytes(1, 0, TestPeer.settings(folder)));
        }
    }

    @Test
    void shouldNameTheSettingIfTheFolderIsMissing() {
        Path absent = folder.resolve("absent");

        assertThatThrownBy(() -> MediaDriverOwner.start(TestPeer.settings(absent), "node-1", 1))
                .isInstanceOf(MediaDriverStartException.class)
                .hasMessageContaining("steel.aeron.folder");
    }

    @Test
    void shouldDetectStaleFoldersByUidProcessAndHeartbeat() {
        DriverFolderRule.FolderName name = DriverFolderRule.FolderName.parse("steel-1000-node-7-12-345-678");
        assertThat(name).isEqualTo(new DriverFolderRule.FolderName(1000, "node-7-12", 345, 678));
        assertThat(name).hasToString("steel-1000-node-7-12-345-678");

        assertThat(decide(name, 1001, OptionalLong.empty(), true, false))
                .isEqualTo(new DriverFolderRule.Decision(false, "it belongs to user 1000, this process to 1001"));
        assertThat(decide(name, 1000, OptionalLong.of(678), true, false))
                .isEqualTo(new DriverFolderRule.Decision(false, "process 345 of node node-7-12 is alive"));
        assertThat(decide(name, 1000, OptionalLong.of(679), true, true))
                .isEqualTo(new DriverFolderRule.Decision(true, "process 345 of node node-7-12 is another process now"));
        assertThat(decide(name, 1000, OptionalLong.empty(), true, true))
                .isEqualTo(new DriverFolderRule.Decision(true, "process 345 of node node-7-12 is gone"));
        assertThat(decide(name, 1000, OptionalLong.empty(), false, true).remove())
                .isFalse();
        assertThat(decide(name, 1000, OptionalLong.of(678), false, false).remove())
                .isTrue();
        assertThat(DriverFolderRule.FolderName.parse("steel-x-node-1-2")).isNull();
        assertThat(DriverFolderRule.FolderName.parse("aeron-root")).isNull();
    }

    private static DriverFolderRule.Decision decide(
            DriverFolderRule.FolderName name, long uid, OptionalLong start, boolean visible, boolean freshHeartbeat) {
        return DriverFolderRule.decide(name, uid, new DriverFolderRule.Evidence(start, visible, freshHeartbeat));
    }

    private MediaDriverOwner start(long neededBytes) {
        return MediaDriverOwner.start(TestPeer.settings(folder), "node-1", neededBytes);
    }

    private Path createDriverFolder(long pid, long start) throws IOException {
        Object uid = Files.getAttribute(folder, "unix:uid");
        return Files.createDirectory(folder.resolve("steel-" + uid + "-node-9-" + pid + "-" + start));
    }
}
