package org.steelworks.core.recipe;

import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.ExamplesSpec;

/** Handles recipe keys whose values may be S3 URLs. A run reads such inputs from the local {@link S3Cache}. */
public final class S3Keys {
    private static final List<String> MODEL_KEYS =
            List.of("model.config", "model.init", "model.tokenizer", FixedRecipeKeys.TEACHER);
    private static final List<String> DATA_KEYS =
            List.of("data.train", "data.validation", "prepare.in", "prepare.decontaminate");

    /** Downloads the model metadata that is needed to read a recipe. */
    public interface MetadataFetcher {
        /** Copies a model's configuration and tokenizer, but not its weights. */
        void fetch(String key, S3Url model) throws IOException;
    }

    private S3Keys() {}

    /** Whether a value is a URL although its key takes only local paths. */
    static boolean isUnsupportedUrl(RecipeKey key, Object value) {
        boolean isPathKey = key.type() instanceof PathTypes.PathType || key.type() instanceof PathTypes.ModelRefType;
        return isPathKey && !MODEL_KEYS.contains(key.path()) && value instanceof String text && S3Url.isUrl(text);
    }

    /** Replaces S3 URLs with paths in the cache. Keys that already point to a copy in the run folder are unchanged. */
    static void redirectToCache(RecipeValues values, MetadataFetcher fetcher) {
        S3Cache cache = S3Cache.fromEnvironment();
        for (String key : MODEL_KEYS) {
            if (values.get(key) instanceof String text && S3Url.isUrl(text)) {
                values.useCopy(key, text, cache.toLocalPath(text));
                try {
                    fetcher.fetch(key, S3Url.parse(text));
                } catch (IOException | IllegalArgumentException e) {
                    values.addContradiction(key, e.getMessage(), "See docs/guides/object-storage.md");
                    values.throwIfInvalid();
                }
            }
        }
        for (String key : DATA_KEYS) {
            if (values.get(key) instanceof List<?> sources) {
                values.useCopy(key, sources, withPaths(sources, cache::toLocalPath));
            }
        }
    }

    /** The value of a data key with each path replaced. */
    static List<Object> withPaths(List<?> sources, UnaryOperator<String> replace) {
        return sources.stream().map(source -> withPath(source, replace)).toList();
    }

    private static Object withPath(Object source, UnaryOperator<String> replace) {
        if (source instanceof DataSpec.ShardSource shards) {
            return new DataSpec.ShardSource(replace.apply(shards.path()), shards.weight());
        }
        if (source instanceof ExamplesSpec.Source examples) {
            return new ExamplesSpec.Source(replace.apply(examples.path()), examples.weight(), examples.learn());
        }
        return replace.apply((String) source);
    }
}
