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
 * The recipes of the units that a data node does: the last few, since their models may take much memory, and a unit must
 * not wait for them to be read again. Any thread; reading one holds up the others.
 */
final class HostRecipes {
    private final int kept;
    /** The least recently used comes first. */
    private final Map<RecipeText, RecipeFile> recipes = new LinkedHashMap<>(4, 0.75f, true);

    /** Either the operators of an order, or the reason why this node cannot do it. The other is null. */
    record Check(OperatorRecipe recipe, String obstacle) {}

    HostRecipes(int kept) {
        this.kept = kept;
    }

    /** Checks that this node sees the order's files and models as they were planned. */
    Check check(UnitOrder order) {
        try {
            Optional<String> obstacle = SharedFiles.obstacle(order);
            if (obstacle.isPresent()) {
                return new Check(null, obstacle.get());
            }
            RecipeFile recipe = of(order.rules().recipe());
            return recipe.digest().equals(order.rules().recipeDigest())
                    ? new Check(recipe.recipe(), null)
                    : new Check(
                            null,
                            "model files of the recipe "
                                    + order.rules().recipe().file()
                                    + " differ on that node; all data nodes need the same models at the same path");
        } catch (IOException | RuntimeException e) {
            return new Check(null, FailureText.of(e));
        }
    }

    /** The operators of a text, with its model files as they are now; fails as {@link RecipeText#read}. */
    synchronized RecipeFile of(RecipeText text) {
        RecipeFile known = recipes.get(text);
        if (known == null || known.recipe().changedModel().isPresent()) {
            if (known == null && recipes.size() == kept) {
                recipes.remove(recipes.keySet().iterator().next());
            }
            known = text.read();
            recipes.put(text, known);
        }
        return known;
    }

    /** Lets all go. */
    synchronized void forget() {
        recipes.clear();
    }
}
