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
import org.steelworks.core.spec.ObjectiveSpec;

/** Declares the keys of DPO and GRPO. */
final class ObjectiveKeys {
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
                "grpo.reward.name",
                new ScalarTypes.Choice(ObjectiveSpec.Grpo.REWARDS),
                builtIn("gsm8k"),
                GRPO,
                "Built-in reward function.");
        key(
                "grpo.reward.command",
                new PathTypes.Command(),
                builtIn(List.of()),
                GRPO,
                "Custom reward function: a program and its arguments. It reads a line of JSON and prints a "
                        + "number.");
        key(
                "grpo.reward.sees",
                new ScalarTypes.Choice(List.of("answer", "all")),
                builtIn("answer"),
                GRPO,
                "Input of the reward function: the answer, or all (prompt and answer, as in Steel-LLM).");
    }
}
