package org.steelworks.core.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file system that a test can fill, in a private mount namespace. It needs root. */
public final class SmallDisk implements AutoCloseable {
    private static final int BYTES = 32 << 20;

    private final Process namespace;
    private final Path path;

    /** Creates the folder {@code mountPoint}, and mounts the disk there. */
    public SmallDisk(Path mountPoint) throws IOException {
        String script = "mount -t tmpfs -o size=" + BYTES + " small \"$0\" && echo && exec cat";
        namespace = new ProcessBuilder(
                        "unshare",
                        "-m",
                        "sh",
                        "-c",
                        script,
                        Files.createDirectory(mountPoint).toString())
                .start();
        assertThat(namespace.getInputStream().read()).as("the disk is mounted").isEqualTo('\n');
        path = Path.of("/proc/" + namespace.pid() + "/root" + mountPoint);
    }

    /** The disk as processes outside the namespace reach it. */
    public Path path() {
        return path;
    }

    public long namespacePid() {
        return namespace.pid();
    }

    public void fill() {
        assertThatThrownBy(() -> Files.write(path.resolve("filler"), new byte[BYTES]))
                .hasMessageContaining("No space left");
    }

    public void free() throws IOException {
        Files.delete(path.resolve("filler"));
    }

    @Override
    public void close() {
        namespace.destroyForcibly();
    }
}
