package org.steelworks.data.clean.actor;

import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.steelworks.data.clean.recipe.RecipeText;

/** Where the units of a preprocessing job run. */
sealed interface UnitPlacement {
    /** Units run in the coordinator's process, on the given executor. */
    record InProcess(Executor executor, LongSupplier nanoClock) implements UnitPlacement {}

    /**
     * Units run on the currently available data nodes.
     *
     * @param recipe the recipe for all input sets
     */
    record DataNodes(RecipeText recipe) implements UnitPlacement {}
}
