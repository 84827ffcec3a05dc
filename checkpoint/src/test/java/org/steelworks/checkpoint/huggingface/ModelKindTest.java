package org.steelworks.checkpoint.huggingface;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ModelKindTest {
    @ParameterizedTest
    @CsvSource({
        "adapter_config.json, ADAPTER",
        "adapter_config.json config.json, ADAPTER",
        "adapter_config.json config.json model.safetensors, CONFIGURED",
        "config.json, CONFIGURED",
        "model.safetensors, BARE_WEIGHTS",
        "model.safetensors.index.json, BARE_WEIGHTS",
        "ledger.jsonl, CHECKPOINTS"
    })
    void shouldTellTheKindFromTheFileNames(String files, ModelKind kind, @TempDir Path folder) throws IOException {
        for (String file : files.split(" ", -1)) {
            Files.createFile(folder.resolve(file));
        }

        assertThat(ModelKind.of(folder)).isEqualTo(kind);
    }
}
