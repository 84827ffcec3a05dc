package org.steelworks.ops.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DownloadFolderTest {
    @TempDir
    Path folder;

    /** Returns a tar archive with one valid file followed by the given entry. */
    private static InputStream archive(String name, byte type) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (TarArchiveOutputStream tar = new TarArchiveOutputStream(bytes)) {
            tar.putArchiveEntry(new TarArchiveEntry("job/good"));
            tar.closeArchiveEntry();
            tar.putArchiveEntry(new TarArchiveEntry(name, type, true));
            tar.closeArchiveEntry();
        }
        return new ByteArrayInputStream(bytes.toByteArray());
    }

    private void unpack(InputStream archive) throws IOException {
        try (DownloadFolder download = new DownloadFolder(folder.resolve("out"), 1)) {
            download.unpack(archive, () -> {});
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"job/../marker", "../marker", "/job/marker", "job/a/../../marker", "job/a\\b", "job", "job/good"
            })
    void shouldRefuseAnUnsafeNameAndLeaveNothing(String name) {
        assertThatThrownBy(() -> unpack(archive(name, TarConstants.LF_NORMAL))).hasMessageContaining(name);
        assertThat(folder).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(bytes = {TarConstants.LF_SYMLINK, TarConstants.LF_LINK})
    void shouldRefuseALink(byte type) {
        assertThatThrownBy(() -> unpack(archive("job/link", type))).hasMessageContaining("is not a regular file");
        assertThat(folder).isEmptyDirectory();
    }

    @Test
    void shouldKeepAFolderThatAppearedDuringTheDownload() throws IOException {
        Path existingFile =
                Files.writeString(Files.createDirectory(folder.resolve("out")).resolve("good"), "mine");
        assertThatThrownBy(() -> unpack(archive("job/more", TarConstants.LF_NORMAL)))
                .hasMessageContaining("already exists");
        assertThat(existingFile).hasContent("mine");
        assertThat(folder.toFile().list()).containsExactly("out");
    }

    @Test
    void shouldRefuseADownloadThatDoesNotFitBeforeWritingAnything() {
        assertThatThrownBy(() -> new DownloadFolder(folder.resolve("new/out"), Long.MAX_VALUE))
                .hasMessageContaining("free some space");
        assertThat(folder).isEmptyDirectory();
    }
}
