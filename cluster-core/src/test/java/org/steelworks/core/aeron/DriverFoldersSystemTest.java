package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests driver folders in a process of an ordinary user, who may read the class path of root's build. */
@Tag("needs-root")
class DriverFoldersSystemTest {
    private static final int UID = 54322;

    public static void main(String[] arguments) throws IOException {
        new DriverFolders(Path.of(arguments[0])).removeStale();
    }

    @Test
    void shouldRemoveTheUsersStaleFolderAndIgnoreThatOfRoot(@TempDir Path shared) throws Exception {
        Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
        // no process has this pid: Linux allows at most 2^22
        Path ofRoot = Files.createDirectory(shared.resolve("steel-0-node-9999999-1"));
        Path ofUser = Files.createDirectory(shared.resolve("steel-" + UID + "-node-9999999-1"));
        Files.setAttribute(ofUser, "unix:uid", UID);
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        ProcessBuilder builder = new ProcessBuilder("setpriv", "--reuid=" + UID, "--clear-groups");
        builder.command().addAll(List.of("--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"));
        builder.command().addAll(List.of(java, "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED"));
        builder.command().addAll(List.of(getClass().getName(), shared.toString()));
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));

        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(process.waitFor()).as(output).isZero();
        assertThat(ofRoot).exists();
        assertThat(ofUser).doesNotExist();
    }
}
