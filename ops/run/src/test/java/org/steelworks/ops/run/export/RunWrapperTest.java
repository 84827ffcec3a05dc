package org.steelworks.ops.run.export;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

class RunWrapperTest {
    private static final String CONFIG =
            """
            {"model_type": "gemma3", "text_config": {"vocab_size": 4, "hidden_size": 8, "intermediate_size": 4,
             "num_hidden_layers": 1, "head_dim": 2}}""";
    private static final WeightSource ZEROS = (parameter, first, out) -> out.put(new byte[out.remaining()]);

    @Test
    void shouldFindTheWrapperInTheRunOrWarn(@TempDir Path run) throws IOException {
        ModelSpec spec = ModelConfigReader.read(CONFIG, "config.json");
        List<String> notes = new ArrayList<>();
        assertThat(RunWrapper.find(ZEROS, spec, run, notes::add)).isEmpty();
        assertThat(notes).containsExactly(RunWrapper.NOT_FOUND);

        notes.clear();
        ModelCard card = new ModelCard("tiny", List.of(), List.of());
        new ModelExport(new ModelExport.Settings(DType.F32, 1 << 20, null, card))
                .export(spec, ZEROS, run.resolve("start"));
        assertThat(RunWrapper.find(ZEROS, spec, run, notes::add)).isEmpty();

        Files.writeString(run.resolve("start/config.json"), CONFIG);
        assertThat(RunWrapper.find(ZEROS, spec, run, notes::add)).isPresent();
        assertThat(notes).isEmpty();
    }
}
