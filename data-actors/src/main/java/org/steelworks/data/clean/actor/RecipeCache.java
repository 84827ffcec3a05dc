package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.flow.FailureText;
import org.steelworks.data.clean.recipe.OperatorRecipeReader.RecipeFile;
import org.steelworks.data.clean.recipe.RecipeText;

/**
 * An LRU cache of a data node's recipes, which avoids reloading models for every unit. It is small because models can
 * use much memory. Thread-safe, but loading a recipe blocks other callers.
 */
final class RecipeCache {
    private final int capacity;
    /** The least recently used comes first. */
    private final Map<RecipeText, RecipeFile> recipes = new LinkedHashMap<>(4, 0.75f, true);

    /**
     * The recipe for a {@link UnitOrder}, or the reason why this node cannot process the order. Exactly one is
     * non-null.
     */
    record CheckResult(OperatorRecipe recipe, String rejectionReason) {}

    RecipeCache(int capacity) {
        this.capacity = capacity;
    }

    /** Checks that the order's files and models on this node match those recorded in the plan. */
    CheckResult check(UnitOrder order) {
        try {
            Optional<String> rejectionReason = SharedFiles.rejectionReason(order);
            if (rejectionReason.isPresent()) {
                return new CheckResult(null, rejectionReason.get());
            }
            RecipeFile recipe = getOrLoad(order.rules().recipe());
            if (!recipe.digest().equals(order.rules().recipeDigest())) {
                // A file may have been added to a folder of word lists or benchmarks since the recipe was loaded.
                evict(order.rules().recipe());
                recipe = getOrLoad(order.rules().recipe());
            }
            return recipe.digest().equals(order.rules().recipeDigest())
                    ? new CheckResult(recipe.recipe(), null)
                    : new CheckResult(
                            null,
                            "model files of the recipe "
                                    + order.rules().recipe().file()
                                    + " differ on that node; all data nodes need the same models, lists, programs and benchmarks at the same path");
        } catch (IOException | RuntimeException e) {
            return new CheckResult(null, FailureText.of(e));
        }
    }

    /**
     * Returns the recipe, reloading it if a model file has changed. Throws the same exceptions as
     * {@link RecipeText#read}.
     */
    synchronized RecipeFile getOrLoad(RecipeText text) {
        RecipeFile cached = recipes.get(text);
        if (cached == null || cached.recipe().changedModel().isPresent()) {
            if (cached == null && recipes.size() == capacity) {
                recipes.remove(recipes.keySet().iterator().next());
            }
            cached = text.read();
            recipes.put(text, cached);
        }
        return cached;
    }

    private synchronized void evict(RecipeText text) {
        recipes.remove(text);
    }

    synchronized void clear() {
        recipes.clear();
    }
}
