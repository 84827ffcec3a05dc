package org.steelworks.ops.remote.hub;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;

/**
 * Fuzzes the weight index, whose file names the server controls. Every index must be rejected or name only files in the
 * snapshot.
 */
@ExtendWith(SeedExtension.class)
class WrongIndexTest {
    private static final long MAX_MEMORY = 16L << 20;

    @Test
    void readsOrRefusesAnyIndex(@TempDir Path folder, Random random) throws Exception {
        reader(folder).run(500, random);
    }

    private static MalformedInputs reader(Path folder) {
        byte[] sample =
                "{\"weight_map\": {\"a\": \"model-1.safetensors\", \"b\": \"model-2.safetensors\"}}".getBytes(UTF_8);
        return new MalformedInputs(List.of(sample), HubException.class, MAX_MEMORY, input -> {
            Files.write(folder.resolve(RepositoryFiles.INDEX), input);
            for (String name : RepositoryFiles.weights(folder)) {
                assertThat(folder.resolve(name).normalize().getParent()).isEqualTo(folder);
            }
        });
    }
}
