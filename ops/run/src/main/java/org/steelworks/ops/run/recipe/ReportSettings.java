package org.steelworks.ops.run.recipe;

import java.util.Map;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.Setting;

/**
 * The section {@code report} of a training recipe.
 *
 * @param seconds the time budget of the whole fine-tuning, or 0 for no report
 * @param prunes whether the other checkpoints are deleted once the best step is known
 */
public record ReportSettings(double seconds, boolean prunes) {
    public static ReportSettings of(Recipe recipe) {
        Map<String, String> values = Setting.yamlValuesByKey(recipe.settings());
        return new ReportSettings(
                60 * Double.parseDouble(values.getOrDefault(FixedRecipeKeys.REPORT_MINUTES, "0")),
                Boolean.parseBoolean(values.getOrDefault(FixedRecipeKeys.REPORT_PRUNE, "false")));
    }

    public boolean isWanted() {
        return seconds > 0;
    }
}
