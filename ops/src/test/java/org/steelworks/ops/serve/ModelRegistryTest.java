package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.ModelSize;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.testkit.TinyModel;

class ModelRegistryTest {
    @TempDir
    private Path folder;

    @Test
    void shouldShareBaseModelMemoryBetweenAdapters() throws IOException {
        Path base = TinyModel.write(folder.resolve("base"));
        List<ModelRegistry.ModelLocation> locations = List.of(
                new ModelRegistry.ModelLocation("base", base, null, null),
                new ModelRegistry.ModelLocation("a", TinyLora.writeAdapter(folder.resolve("a"), base, 1), null, null),
                new ModelRegistry.ModelLocation("b", TinyLora.writeRun(folder.resolve("b"), base, 2), null, null));
        long requiredBytes = 0;
        try (ModelRegistry largeBudget =
                new ModelRegistry(locations, new ModelRegistry.Settings(ModelDevice.cpu(1), 1L << 30, 1, 1, false))) {
            for (ModelRegistry.ModelLocation location : locations) {
                ModelSize size = largeBudget
                        .lease(location.name())
                        .toCompletableFuture()
                        .join()
                        .model()
                        .size();
                // Two active full-length sequences, and one in the prefix cache.
                requiredBytes +=
                        size.weightBytes() + 3 * size.kvCacheBytes(size.spec().maxPositions());
                requiredBytes -=
                        location.path().equals(base) ? 0 : size.shared().bytes();
            }
        }

        try (ModelRegistry exactBudget = new ModelRegistry(
                locations, new ModelRegistry.Settings(ModelDevice.cpu(1), requiredBytes, 1, 1, false))) {
            locations.forEach(location -> exactBudget
                    .lease(location.name())
                    .toCompletableFuture()
                    .join()
                    .close());

            assertThat(locations)
                    .allMatch(location -> exactBudget.loaded(location.name()).isPresent());
        }
    }
}
