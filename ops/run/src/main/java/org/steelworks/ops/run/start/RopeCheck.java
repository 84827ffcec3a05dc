package org.steelworks.ops.run.start;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.RunSpec;

/** Keeps a new run from beginning with a {@code config.json} whose RoPE keys conflict. Blocks on disk I/O. */
public final class RopeCheck {
    private RopeCheck() {}

    /** Checks the model, the teacher and DPO's reference. */
    public static void require(RunSpec.Training run) throws IOException {
        List<String> models = new ArrayList<>(run.teacherPath().stream().toList());
        models.add(Objects.toString(run.model().config(), ""));
        if (run.kind().isFineTuning()) {
            models.add(run.objective().namedReference());
        }
        for (String model : models) {
            if (!model.isEmpty()) {
                require(Path.of(model));
            }
        }
    }

    /** @param model a configuration or a model's folder. Runs and adapters have no configuration to check */
    public static void require(Path model) throws IOException {
        Path config = Files.isDirectory(model) ? model.resolve("config.json") : model;
        Optional<String> conflict =
                Files.isRegularFile(config) ? ModelConfigReader.ropeConflict(config) : Optional.empty();
        if (conflict.isPresent()) {
            throw new IOException(conflict.get());
        }
    }
}
