package org.steelworks.core.recipe;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.steelworks.core.recipe.yaml.Origin;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.Thinking;

/**
 * Supplies the default of {@code data.template}: the starting model's template for a new run, and the run's own on
 * resume. A resolved recipe always contains the value, so it means the same on every machine and in every version.
 */
public final class TemplateDefault {
    /** The recipe key. */
    public static final String KEY = "data.template";

    private static final Origin MODEL_ORIGIN =
            new Origin(Origin.Kind.DERIVED, "from the starting model's chat template");
    private static final Origin RUN_ORIGIN = new Origin(Origin.Kind.DERIVED, "from the run that is resumed");

    private TemplateDefault() {}

    /** Whether the recipe fine-tunes and does not set the key. */
    public static boolean applies(Recipe recipe) {
        return recipe.settings().stream()
                .filter(setting -> setting.key().equals(KEY))
                .map(setting -> setting.origin().kind())
                .anyMatch(kind -> kind == Origin.Kind.BUILT_IN || kind == Origin.Kind.DERIVED);
    }

    /**
     * Applies an existing run's template as the default.
     *
     * @param run the settings of that run
     */
    public static Recipe applyRunDefault(Recipe recipe, FixedRecipeKeys run) {
        String template = run.values().get(KEY);
        return template != null && applies(recipe) ? withTemplate(recipe, template, RUN_ORIGIN) : recipe;
    }

    /** Applies the legacy default, which is always {@code qwen}, to the recipe and its stages. */
    public static Recipe applyLegacyDefault(Recipe recipe) {
        Recipe resolved = applies(recipe) ? withTemplate(recipe, ExamplesSpec.QWEN, RUN_ORIGIN) : recipe;
        return new Recipe(
                resolved.spec(),
                resolved.settings(),
                resolved.stages().stream()
                        .map(TemplateDefault::applyLegacyDefault)
                        .toList());
    }

    /**
     * Applies the starting model's default to a new run's recipe and its stages.
     *
     * @param templateDetector returns the default for a starting model
     */
    static Recipe applyModelDefault(Recipe recipe, Function<ModelSource, String> templateDetector) {
        List<Recipe> stages = new ArrayList<>();
        RunSpec.Training previousStage = null;
        for (Recipe stage : recipe.stages()) {
            Recipe resolved = applyModelDefault(stage, previousStage, templateDetector);
            stages.add(resolved);
            previousStage = resolved.spec().kind().trains() ? resolved.training() : previousStage;
        }
        return applyModelDefault(new Recipe(recipe.spec(), recipe.settings(), stages), null, templateDetector);
    }

    /** @param previousStage the stage that will produce the starting model, or null */
    private static Recipe applyModelDefault(
            Recipe recipe, RunSpec.Training previousStage, Function<ModelSource, String> templateDetector) {
        if (!applies(recipe)) {
            return recipe;
        }
        ModelSource initialModel = recipe.training().model();
        String template;
        if (previousStage == null) {
            template = templateDetector.apply(initialModel);
        } else if (previousStage.kind().isFineTuning()) {
            ExamplesSpec previousExamples = previousStage.examples();
            boolean hasCustomTemplate =
                    List.of(ExamplesSpec.MODEL, ExamplesSpec.PLAIN).contains(previousExamples.template())
                            || previousExamples.system() != null
                            || previousExamples.thinking() != Thinking.AUTO;
            template = hasCustomTemplate ? ExamplesSpec.MODEL : ExamplesSpec.QWEN;
        } else {
            String tokenizer = initialModel.tokenizer() != null
                    ? initialModel.tokenizer()
                    : previousStage.model().tokenizer();
            template = templateDetector.apply(new ModelSource(null, initialModel.spec(), null, tokenizer));
        }
        return template.equals(recipe.training().examples().template())
                ? recipe
                : withTemplate(recipe, template, MODEL_ORIGIN);
    }

    private static Recipe withTemplate(Recipe recipe, String template, Origin origin) {
        return new Recipe(
                recipe.training().withTemplate(template),
                recipe.settings().stream()
                        .map(setting -> setting.key().equals(KEY) ? new Setting(KEY, template, origin) : setting)
                        .toList(),
                recipe.stages());
    }
}
