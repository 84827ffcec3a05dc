package org.steelworks.ops.run.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FolderLockTest {
    @TempDir
    Path dir;

    /** Returns whether the OS-level file lock is held. Only that lock is visible to other processes. */
    private boolean isLocked() throws IOException {
        Object inode = Files.getAttribute(dir.resolve(FolderLock.FILE), "unix:ino");
        return Files.readString(Path.of("/proc/locks")).lines().anyMatch(line -> line.contains(":" + inode + " "));
    }

    @Test
    void shouldKeepTheOsLockAfterAFencingCheckAndFailedAcquisitions() throws IOException {
        FolderLock lock = FolderLock.acquire(dir, 3, 0);
        lock.checkNotFenced();
        assertThatThrownBy(() -> FolderLock.acquireUnfenced(dir)).hasMessageContaining("has a run that is active");
        assertThatThrownBy(() -> FolderLock.acquire(dir, 4, 0)).hasMessageContaining("is locked");
        assertThat(isLocked()).isTrue();

        lock.close();
        assertThat(isLocked()).isFalse();
        assertThatThrownBy(() -> FolderLock.acquire(dir, 2, 0)).hasMessageContaining("fencing number 3");
        FolderLock.acquire(dir, 3, 0).close();
    }
}
