package org.steelworks.ops.admin.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.admin.backup.NodeBackup;
import org.steelworks.ops.admin.backup.NodeRestore;
import org.steelworks.ops.admin.join.CertificateAuthority;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.admin.join.LocalSettings;
import org.steelworks.ops.node.wiring.NodeFile;

/** Tests support bundles and backups of a node folder created by {@code steel node --join}. */
class JoinedFolderTest {
    @TempDir
    Path dir;

    private Path node;
    private Path journal;
    private Path zip;

    @BeforeEach
    void unpack() throws IOException {
        node = dir.resolve("steel-node-1");
        zip = dir.resolve("out.zip");
        Path settings = JoinBundle.issue(
                        CertificateAuthority.create(dir.resolve("certificates")),
                        "node-1",
                        "127.0.0.1",
                        7701,
                        7710,
                        List.of("control"),
                        List.of("127.0.0.1:7701"),
                        null)
                .unpack(node, 0, false);
        Path state = NodeFile.read(settings, LocalSettings.NONE).options().dir();
        Files.writeString(Files.createDirectories(state.resolve("logs")).resolve("worker-0.log"), "a line");
        journal = Files.writeString(state.resolve("journal.mv.db"), "jobs");
    }

    @Test
    void shouldIncludeNodeLogsInTheSupportBundle() throws IOException {
        try (SupportBundle bundle = new SupportBundle(zip)) {
            bundle.addNode(node);

            assertThat(bundle.names()).containsExactly("node/logs/worker-0.log");
        }
    }

    @Test
    void shouldRestoreABackupWithPrivatePermissions() throws IOException {
        NodeBackup.write(node, zip, true, (done, total) -> {});
        Files.move(node, dir.resolve("lost"));

        NodeRestore.run(zip, null, null, (done, total) -> {});

        assertThat(journal).hasContent("jobs");
        assertThat(Files.getPosixFilePermissions(node)).isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void shouldHoldTheJournalLockThroughoutABackup() throws IOException {
        List<Boolean> locked = new ArrayList<>();

        NodeBackup.write(journal.getParent(), zip, true, (done, total) -> locked.add(kernelHoldsLock()));

        assertThat(locked).containsExactly(true, true);
    }

    private boolean kernelHoldsLock() {
        try {
            String lock = ".* WRITE " + ProcessHandle.current().pid() + " \\S+:"
                    + Files.getAttribute(journal, "unix:ino") + " .*";
            return Files.readAllLines(Path.of("/proc/locks")).stream().anyMatch(line -> line.matches(lock));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void shouldLeaveNoFileAfterARefusedBackup() throws IOException {
        try (FileChannel channel = FileChannel.open(journal, StandardOpenOption.WRITE);
                FileLock journalLock = channel.lock()) {
            assertThatThrownBy(() -> NodeBackup.write(node, zip, true, (done, total) -> {}))
                    .hasMessageContaining("is running, and has no copy of its journal yet");
            assertThat(journalLock.isValid()).isTrue();
        }
        assertThat(dir).isDirectoryNotContaining("glob:**/out.zip*");
    }
}
