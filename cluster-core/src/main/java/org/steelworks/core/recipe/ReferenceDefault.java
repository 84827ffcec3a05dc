package org.steelworks.core.recipe;

import java.util.List;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;

/**
 * The value of {@code dpo.keep_reference} in a GPU recipe that does not give it. A new run lets its workers score the reference,
 * because the control node may have no GPU. Earlier versions precomputed the scores, and their runs keep that.
 */
public final class ReferenceDefault {
    private static final String KEY = "dpo.keep_reference";
    private static final Setting KEPT =
            new Setting(KEY, "true", new Origin(Origin.Kind.DERIVED, "from the run that is resumed"));

    private ReferenceDefault() {}

    /** Sets the default of a GPU run. Its workers have only the starting model. */
    static void onGpu(RecipeValues values) {
        if (values.kind() == RunKind.DPO && values.text("dpo.reference") == null) {
            values.replaceBuiltIn(KEY, false);
        }
    }

    /** Whether the recipe has that default. */
    public static boolean applies(Recipe recipe) {
        return recipe.settings().stream()
                .anyMatch(setting -> setting.key().equals(KEY)
                        && setting.origin().kind() == Origin.Kind.BUILT_IN
                        && !setting.text().equals(KEPT.text()));
    }

    /** The recipe for the run that has these settings. */
    public static Recipe ofRun(Recipe recipe, FixedRecipeKeys run) {
        return KEPT.text().equals(run.values().get(KEY)) ? ofEarlierVersions(recipe) : recipe;
    }

    /** The recipe and its stages as earlier versions resolved them. */
    public static Recipe ofEarlierVersions(Recipe recipe) {
        RunSpec spec = recipe.spec();
        List<Recipe> stages = recipe.stages().stream()
                .map(ReferenceDefault::ofEarlierVersions)
                .toList();
        if (!applies(recipe)) {
            return new Recipe(spec, recipe.settings(), stages);
        }
        return new Recipe(
                spec.withTraining(spec.train(), spec.objective().withKeptReference()),
                recipe.settings().stream()
                        .map(setting -> setting.key().equals(KEY) ? KEPT : setting)
                        .toList(),
                stages);
    }
}
