package org.steelworks.data.clean.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoadedModelFileTest {
    private static final FileTime TIME = FileTime.fromMillis(1_000_000);

    @TempDir
    Path folder;

    private Path path;

    @BeforeEach
    void write() throws IOException {
        path = write("model.bin", "weights");
    }

    private Path write(String name, String content) throws IOException {
        Path file = Files.writeString(folder.resolve(name), content);
        return Files.setLastModifiedTime(file, TIME);
    }

    private LoadedModelFile read() throws IOException {
        return LoadedModelFile.read(path, LoadedModelFile.Stamp.of(path));
    }

    @Test
    void shouldIgnoreATouchOrAnIdenticalCopy() throws IOException {
        LoadedModelFile model = read();

        assertThat(model.detectChange()).isEmpty();
        Files.setLastModifiedTime(path, FileTime.fromMillis(2_000_000));
        assertThat(model.detectChange()).isEmpty();
        Files.delete(path);
        write("model.bin", "weights");
        assertThat(model.detectChange()).isEmpty();
        assertThat(model.detectContentChange()).isEmpty();
    }

    @Test
    void shouldReportAModifiedOrDeletedFile() throws Exception {
        LoadedModelFile model = read();

        // File timestamps are coarse, so the first write may go undetected.
        Awaitility.await().until(() -> {
            write("model.bin", "WEIGHTS");
            return model.detectChange().isPresent();
        });
        assertThat(model.detectChange().orElseThrow())
                .contains(path.toString(), "was changed during the job", "its content differs", "restore it");
        assertThat(model.detectContentChange()).isEqualTo(model.detectChange());
        write("model.bin", "weights");
        assertThat(model.detectChange()).isEmpty();
        Files.delete(path);
        assertThat(model.detectChange().orElseThrow()).contains(path.toString(), "it is missing");
        assertThat(model.detectContentChange()).isEqualTo(model.detectChange());
    }

    @Test
    void shouldRefuseAFileThatChangesWhileItIsRead() throws IOException {
        LoadedModelFile.Stamp before = LoadedModelFile.Stamp.of(path);
        write("model.bin", "more weights");

        assertThatThrownBy(() -> LoadedModelFile.read(path, before))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(path.toString())
                .hasMessageContaining("was changed while it was read");
    }
}
