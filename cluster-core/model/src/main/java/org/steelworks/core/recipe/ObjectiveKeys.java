package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.RecipeKey.DefaultValue.builtIn;
import static org.steelworks.core.recipe.RecipeKeys.COUNT;
import static org.steelworks.core.recipe.RecipeKeys.DPO;
import static org.steelworks.core.recipe.RecipeKeys.GRPO;
import static org.steelworks.core.recipe.RecipeKeys.MODEL_OR_NULL;
import static org.steelworks.core.recipe.RecipeKeys.NOT_NEGATIVE;
import static org.steelworks.core.recipe.RecipeKeys.POSITIVE;
import static org.steelworks.core.recipe.RecipeKeys.choice;
import static org.steelworks.core.recipe.RecipeKeys.key;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.steelworks.core.recipe.type.ListTypes;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.recipe.type.ScalarTypes;
import org.steelworks.core.reward.EnvironmentUrl;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;

/** Declares the keys of DPO and GRPO. Reads and checks those of judges and environments. */
final class ObjectiveKeys {
    static final String ENVIRONMENT = "grpo.environment.";
    static final String RECORD = "grpo.reward.record";
    static final String COPIES = "grpo.reward.copies";
    static final String WEIGHTS = "grpo.reward.weights";

    private static final String URL = FixedRecipeKeys.ENVIRONMENT_URL;
    private static final String TURNS = ENVIRONMENT + "turns";
    private static final String OBSERVATION = ENVIRONMENT + "observation";
    private static final String TOTAL = ENVIRONMENT + "reward";
    private static final String NAME = "grpo.reward.name";
    private static final String SEES = "grpo.reward.sees";
    private static final String NO_BUILT_IN = "none";

    private ObjectiveKeys() {}

    static void declareDpo() {
        key(
                "dpo.beta",
                POSITIVE,
                builtIn(0.1),
                DPO,
                "DPO beta: strength of the penalty for deviating from the reference model.");
        key(
                "dpo.label_smoothing",
                new ScalarTypes.Decimal(0, false, 0.5),
                builtIn(0.0),
                DPO,
                "Label smoothing: the assumed probability that a preference label is flipped.");
        key(
                "dpo.length_normalized",
                new ScalarTypes.BooleanType(),
                builtIn(false),
                DPO,
                "Whether log-probabilities are averaged over tokens instead of summed.");
        key(
                "dpo.sft_weight",
                NOT_NEGATIVE,
                builtIn(0.0),
                DPO,
                "Weight of an additional SFT loss on the chosen answer.");
        key("dpo.reference", MODEL_OR_NULL, builtIn(null), DPO, "Reference model; null: model.init.");
        key(
                "dpo.keep_reference",
                new ScalarTypes.BooleanType(),
                builtIn(true),
                DPO,
                "Whether the reference log-probabilities are precomputed before the first step.");
    }

    static void declareGrpo() {
        key(
                "grpo.completions",
                new ScalarTypes.IntegerType(2, 1024),
                builtIn(8L),
                GRPO,
                "Completions sampled per prompt (group size).");
        key("grpo.prompt_tokens", COUNT, builtIn(384L), GRPO, "Maximum prompt length in tokens.");
        key("grpo.new_tokens", COUNT, builtIn(1024L), GRPO, "Maximum completion length in tokens.");
        key(
                "grpo.temperature",
                POSITIVE,
                builtIn(1.0),
                GRPO,
                "Sampling temperature. The loss divides the logits of the policy and of the reference by it.");
        key(
                "grpo.top_p",
                new ScalarTypes.Decimal(0, true, Math.nextUp(1.0)),
                builtIn(1.0),
                GRPO,
                "Top-p (nucleus) sampling threshold.");
        key(
                "grpo.clip",
                POSITIVE,
                builtIn(0.2),
                GRPO,
                "Clip range (epsilon) of the probability ratio. It has no effect on training: each batch gives one update, so the ratio is 1.");
        key("grpo.kl", NOT_NEGATIVE, builtIn(0.001), GRPO, "Coefficient of the KL penalty against the initial model.");
        key("grpo.entropy", NOT_NEGATIVE, builtIn(0.001), GRPO, "Coefficient of the entropy bonus.");
        key(
                "grpo.scale_rewards",
                new ScalarTypes.Choice(List.of("group", "none")),
                builtIn("group"),
                GRPO,
                "Whether advantages are divided by the standard deviation of their group. For Dr. GRPO, set none, with grpo.mean: constant.");
        key(
                "grpo.mean",
                choice(ObjectiveSpec.Mean.values(), ObjectiveSpec.Mean::key),
                builtIn("token"),
                GRPO,
                "Loss normalization: average over tokens, average over sequences, or divide by a constant, grpo.new_tokens.");
        key(
                NAME,
                new ScalarTypes.Choice(Stream.concat(ObjectiveSpec.Grpo.REWARDS.stream(), Stream.of(NO_BUILT_IN))
                        .toList()),
                builtIn("gsm8k"),
                GRPO,
                "Built-in reward function. With an environment, it is none.");
        key(
                "grpo.reward.command",
                new PathTypes.Command(),
                builtIn(List.of()),
                GRPO,
                "Custom reward function: a program and its arguments. It reads a line of JSON and prints a "
                        + "number.");
        key(
                SEES,
                new ScalarTypes.Choice(List.of("answer", "all")),
                builtIn("answer"),
                GRPO,
                "Input of the reward function: the answer, or all (prompt and answer, as in Steel-LLM).");
    }

    /** Declares GRPO's keys for judges and environments. */
    static void declareFeedback() {
        key(
                RECORD,
                new ScalarTypes.BooleanType(),
                builtIn(false),
                GRPO,
                "Whether the program's rewards are recorded, so that it need not be deterministic. Always on with an environment.");
        key(
                COPIES,
                new ScalarTypes.IntegerType(1, 256),
                builtIn(1L),
                GRPO,
                "Concurrent copies of the reward program in each worker.");
        key(
                WEIGHTS,
                new ListTypes.Weights(),
                builtIn(List.of()),
                GRPO,
                "Named rewards and their factors. The program prints a JSON object with these names, and the reward is their weighted sum.");
        key(
                URL,
                new ScalarTypes.UrlOrNull(EnvironmentUrl::parse, "an http, https, ws or wss URL, or null"),
                builtIn(null),
                GRPO,
                "The OpenEnv server against which episodes are played; null: one answer for each prompt.");
        key(
                TURNS,
                COUNT,
                builtIn((long) EnvironmentSpec.DEFAULT_TURNS),
                GRPO,
                "Maximum number of the model's turns in an episode.");
        key(
                OBSERVATION,
                new ScalarTypes.TextOrNull(),
                builtIn(null),
                GRPO,
                "The fields of an observation that the model sees, such as problem,hint or metadata.question; null: all except metadata and solutions.");
        key(
                TOTAL,
                choice(EnvironmentSpec.Total.values(), EnvironmentSpec.Total::key),
                builtIn(EnvironmentSpec.Total.SUM.key()),
                GRPO,
                "An episode's reward from the environment: the sum of its actions' rewards, or the last one.");
    }

    /** Sets the defaults that depend on whether a GRPO recipe has an environment. */
    static void applyEnvironmentDefaults(RecipeValues values) {
        if (values.get(URL) != null) {
            values.overrideDefault(RECORD, true);
            values.overrideDefault(NAME, NO_BUILT_IN);
        }
    }

    /** Rejects the keys that would have no effect. A printed recipe spells out defaults, so those are accepted. */
    static void checkFeedback(RecipeValues values) {
        boolean hasProgram =
                !values.list(FixedRecipeKeys.REWARD_COMMAND, String.class).isEmpty();
        if (!hasProgram) {
            String hint = "Add " + FixedRecipeKeys.REWARD_COMMAND + ", or remove this key";
            changedKeys(values, COPIES, WEIGHTS)
                    .forEach(key -> values.addContradiction(key, "the run has no reward program", hint));
        }
        if (values.get(URL) != null) {
            checkEnvironment(values);
            return;
        }
        Stream<String> unused = values.rawValue(URL) == null
                ? Stream.of(TURNS, OBSERVATION, TOTAL).filter(key -> values.rawValue(key) != null)
                : changedKeys(values, TURNS, OBSERVATION, TOTAL);
        unused.forEach(key ->
                values.addContradiction(key, "the run has no environment", "Add " + URL + ", or remove this key"));
        if (!hasProgram && values.text(NAME).equals(NO_BUILT_IN)) {
            values.addContradiction(
                    NAME,
                    "nothing would give rewards",
                    "Choose a built-in reward, or add " + FixedRecipeKeys.REWARD_COMMAND + " or " + URL);
        }
    }

    private static void checkEnvironment(RecipeValues values) {
        if (!(boolean) values.get(RECORD)) {
            values.addContradiction(RECORD, "a run with an environment always records its replies", "Remove this key");
        }
        if (!values.text(NAME).equals(NO_BUILT_IN)) {
            values.addContradiction(
                    NAME,
                    "a built-in reward cannot score the episodes of an environment",
                    "Remove this key or set it to none. To add a reward of your own, set "
                            + FixedRecipeKeys.REWARD_COMMAND);
        }
        changedKeys(values, SEES)
                .forEach(key -> values.addContradiction(
                        key,
                        "with an environment, a reward program gets the whole conversation in its field messages",
                        "Remove this key"));
        String observation = values.text(OBSERVATION);
        if (observation != null && (observation.isBlank() || observation.equals("metadata"))) {
            values.addContradiction(
                    OBSERVATION,
                    observation.isBlank()
                            ? "the field's name is empty"
                            : "the model never sees all of metadata, which may contain the solution",
                    "Name one field, such as metadata.question, or remove this key");
        }
    }

    /** Returns those of the keys that differ from their built-in default. */
    private static Stream<String> changedKeys(RecipeValues values, String... paths) {
        return RecipeKeys.all().stream()
                .filter(key -> List.of(paths).contains(key.path()))
                .filter(key -> !Objects.equals(
                        values.get(key.path()), key.defaultValue().value()))
                .map(RecipeKey::path);
    }

    /** Returns the name of the built-in reward, or an empty string if the recipe chooses none. */
    static String builtInReward(RecipeValues values) {
        return values.text(NAME).equals(NO_BUILT_IN) ? "" : values.text(NAME);
    }

    static FeedbackSpec feedback(RecipeValues values) {
        String url = values.text(URL);
        return new FeedbackSpec(
                (boolean) values.get(RECORD),
                values.getInt(COPIES),
                values.list(WEIGHTS, FeedbackSpec.Weight.class),
                url == null
                        ? null
                        : new EnvironmentSpec(
                                url,
                                values.getInt(TURNS),
                                Objects.requireNonNullElse(values.text(OBSERVATION), ""),
                                values.choice(TOTAL, EnvironmentSpec.Total.class)));
    }
}
