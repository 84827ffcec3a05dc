package org.steelworks.ops.run.recipe;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.remote.s3.S3Copies;
import org.steelworks.ops.remote.s3.S3Input;
import org.steelworks.ops.remote.s3.S3Progress;

/** Creates recipe readers that load model configurations from this machine. */
public final class RunRecipes {
    private RunRecipes() {}

    /** Returns a reader. It blocks on disk and S3, and finds hub models only in the cache. */
    public static RecipeReader reader() {
        return reader(activity -> {});
    }

    /** @param activity receives a description of each model or tokenizer before it is read */
    public static RecipeReader reader(Consumer<String> activity) {
        Function<Path, ModelSpec> configs = path -> {
            activity.accept("reading the model " + path);
            return modelConfig(path);
        };
        Function<ModelSource, String> templates = model -> {
            activity.accept("reading the tokenizer and chat template of "
                    + (model.tokenizer() == null ? model.init() : model.tokenizer()));
            return StartingModel.defaultTemplate(model);
        };
        return new RecipeReader(configs, templates)
                .withHub(Hub.cacheOnly(HubSettings.ofProcess()))
                .withS3(RunRecipes::fetchModelMetadata);
    }

    private static void fetchModelMetadata(String key, S3Url model) throws IOException {
        try (S3Copies copies = new S3Copies(S3Progress.NONE)) {
            if (FixedRecipeKeys.COPIED_MODELS.contains(key)) {
                copies.requireModel(model);
            }
            copies.fetch(List.of(new S3Input(model, S3Input.Part.DESCRIPTION)));
        }
    }

    /** @param file a configuration, or the folder of a model, checkpoint or run */
    private static ModelSpec modelConfig(Path file) {
        try {
            if (Files.isDirectory(file) && S3Cache.fromEnvironment().contains(file)) {
                // The weights may not be downloaded yet.
                return ModelConfigReader.read(file.resolve("config.json"));
            }
            if (Files.isDirectory(file)) {
                try (ModelFolder model = ModelFolder.openMetadata(file)) {
                    return model.spec();
                }
            }
            return ModelConfigReader.read(file);
        } catch (FormatException e) {
            // an unusable model is reported as an error of its recipe key
            throw new IllegalArgumentException(e.getMessage(), e);
        } catch (IOException e) {
            throw new UncheckedIOException(file + " cannot be read: " + e.getMessage(), e);
        }
    }
}
