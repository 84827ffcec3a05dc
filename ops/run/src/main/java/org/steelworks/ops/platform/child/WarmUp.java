package org.steelworks.ops.platform.child;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.LoggerFactory;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.RunKind;

/** Runs the recipe reader, the JSON mapper, the codec and the logger once, while a child waits for its first task. */
record WarmUp() {
    void run() throws IOException {
        Recipe recipe = new RecipeReader(config -> {
                    throw new IllegalStateException("the recipe has no model");
                })
                .read("{kind: verify, verify: {run: run}}", "warm-up", Path.of("/"), Overrides.none());
        JsonNode objective = JSON.readTree(JSON.writeValueAsString(RecipeReader.objective(RunKind.DPO, List.of())));
        new TaskCodec().write(OutputStream.nullOutputStream(), new TaskMessage.Result(List.of(recipe, objective)));
        LoggerFactory.getLogger(WarmUp.class).debug("The task process is ready");
    }
}
