package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.RecipeKey.DefaultValue.builtIn;
import static org.steelworks.core.recipe.RecipeKeys.COUNT;
import static org.steelworks.core.recipe.RecipeKeys.GRPO;
import static org.steelworks.core.recipe.RecipeKeys.choice;
import static org.steelworks.core.recipe.RecipeKeys.key;

import java.util.List;
import java.util.Objects;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;

/** Declares and reads GRPO's keys for environments and judges. */
final class FeedbackKeys {
    private FeedbackKeys() {}

    static void declare() {
        key(
                "grpo.reward.record",
                new ScalarTypes.BooleanType(),
                builtIn(false),
                GRPO,
                "Whether the program's rewards are recorded, so that it need not be deterministic. Always on with an environment.");
        key(
                "grpo.reward.copies",
                new ScalarTypes.IntegerType(1, 256),
                builtIn(1L),
                GRPO,
                "Concurrent copies of the reward program in each worker.");
        key(
                "grpo.environment.url",
                new ScalarTypes.TextOrNull(),
                builtIn(null),
                GRPO,
                "The OpenEnv server against which episodes are played; null: one answer for each prompt.");
        key(
                "grpo.environment.turns",
                COUNT,
                builtIn((long) EnvironmentSpec.DEFAULT_TURNS),
                GRPO,
                "Maximum number of the model's turns in an episode.");
        key(
                "grpo.environment.observation",
                new ScalarTypes.TextOrNull(),
                builtIn(null),
                GRPO,
                "The field of an observation that the model sees; null: the only text field, or else all fields as JSON.");
        key(
                "grpo.environment.reward",
                choice(EnvironmentSpec.Total.values(), EnvironmentSpec.Total::key),
                builtIn("sum"),
                GRPO,
                "An episode's reward from the environment: the sum of its actions' rewards, or the last one.");
    }

    static FeedbackSpec read(RecipeValues values) {
        return new FeedbackSpec(
                (boolean) values.get("grpo.reward.record"),
                values.getInt("grpo.reward.copies"),
                List.of(),
                environment(values));
    }

    private static EnvironmentSpec environment(RecipeValues values) {
        String url = values.text("grpo.environment.url");
        return url == null
                ? null
                : new EnvironmentSpec(
                        url,
                        values.getInt("grpo.environment.turns"),
                        Objects.requireNonNullElse(values.text("grpo.environment.observation"), ""),
                        values.choice("grpo.environment.reward", EnvironmentSpec.Total.class));
    }
}
