package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.eval.fixture.TinyModel;

class PackedBaseTest {
    @Test
    void sharesWeightsOnlyForUnchangedFilesAndTheSameQuantization(@TempDir Path folder) throws IOException {
        Path model = TinyModel.write(folder.resolve("model"));
        PackedBase first = pack(model, false);

        assertThat(pack(model, false)).isSameAs(first);
        assertThat(pack(model, true)).isNotSameAs(first);
        Files.setLastModifiedTime(model.resolve("model.safetensors"), FileTime.fromMillis(1));
        assertThat(pack(model, false)).isNotSameAs(first);
    }

    private static PackedBase pack(Path folder, boolean int8) throws IOException {
        try (ModelImport model = ModelImport.open(folder)) {
            return PackedBase.of(model.table(), model, int8);
        }
    }
}
