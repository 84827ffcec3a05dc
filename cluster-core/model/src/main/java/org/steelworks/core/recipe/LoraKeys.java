package org.steelworks.core.recipe;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.type.ListTypes;
import org.steelworks.core.recipe.type.NearestName;
import org.steelworks.core.recipe.type.ScalarTypes;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/** Declares and applies the recipe's {@code lora} section. */
final class LoraKeys {
    /** The prefix of the section's keys. */
    static final String SECTION = "lora.";

    private static final String RANK = "lora.rank";
    private static final String ALPHA = "lora.alpha";
    private static final String TARGETS = "lora.targets";
    private static final String LAYERS = "lora.layers";
    private static final String BASE = "lora.base";
    private static final String ALL_LINEAR = "all-linear";
    private static final int MAX_RANK = 1024;
    /** Explaining a wrong target searches the whole model, so only the first few are explained. */
    private static final int MAX_EXPLAINED_TARGETS = 8;

    private LoraKeys() {}

    static void declare() {
        RecipeKeys.key(
                RANK,
                new ScalarTypes.IntegerType(0, MAX_RANK),
                RecipeKey.DefaultValue.builtIn(0L),
                RecipeKeys.TRAINING,
                "Rank of a LoRA adapter, which is trained while the model stays frozen; 0: train all weights.");
        RecipeKeys.key(
                ALPHA,
                new ScalarTypes.Decimal(0, true, Double.POSITIVE_INFINITY),
                RecipeKey.DefaultValue.builtIn(8.0),
                RecipeKeys.TRAINING,
                "The adapter's output is multiplied by lora.alpha / lora.rank.");
        RecipeKeys.key(
                TARGETS,
                new ListTypes.Names(),
                RecipeKey.DefaultValue.builtIn(List.of(ALL_LINEAR)),
                RecipeKeys.TRAINING,
                "Linear layers that get the adapter, such as [q_proj, v_proj]; all-linear: all but the head and"
                        + " Steel-LLM's mixtures.");
        RecipeKeys.key(
                LAYERS,
                new ScalarTypes.IntegerType(0, Integer.MAX_VALUE),
                RecipeKey.DefaultValue.builtIn(0L),
                RecipeKeys.TRAINING,
                "Only the last this many decoder layers get the adapter, which shortens the backward pass; 0: all.");
        RecipeKeys.key(
                BASE,
                new ScalarTypes.Choice(Keyed.keys(LoraSpec.BaseFormat.class)),
                RecipeKey.DefaultValue.builtIn(LoraSpec.BaseFormat.UNQUANTIZED.key()),
                RecipeKeys.TRAINING,
                "How the frozen matrices are stored. nf4 takes 4.5 bits for each weight, as in QLoRA.");
    }

    /**
     * Returns the model with the recipe's adapter, replacing any existing one. Problems are recorded in {@code values}.
     *
     * @param hasWeights whether the run starts from pretrained weights
     */
    static ModelSpec apply(RecipeValues values, ModelSpec model, boolean hasWeights) {
        ModelSpec base = model.base();
        int rank = values.getInt(RANK);
        LoraSpec.BaseFormat format = values.choice(BASE, LoraSpec.BaseFormat.class);
        if (rank == 0 && format == LoraSpec.BaseFormat.NF4) {
            values.addContradiction(
                    BASE,
                    "only frozen weights can be stored in 4 bits, and without lora.rank the run would train all weights",
                    "Set lora.rank, such as 16, or remove lora.base");
            return base;
        }
        if (rank == 0) {
            Stream.of(ALPHA, TARGETS, LAYERS)
                    .filter(key -> values.rawValue(RANK) == null && values.rawValue(key) != null)
                    .findFirst()
                    .ifPresent(key -> values.addContradiction(
                            key,
                            "without lora.rank the run would train all weights",
                            "Add lora.rank, such as 16, or remove the section lora"));
            return base;
        }
        if (!hasWeights) {
            values.addContradiction(
                    RANK,
                    "LoRA freezes the model, and without model.init its weights would stay random",
                    "Name a pretrained model with model.init, or remove the section lora");
        }
        LoraSpec allLinear = LoraSpec.allLinear(base, rank, values.getDouble(ALPHA));
        List<String> targets = new ArrayList<>();
        List<String> modules = LoraSpec.supportedModules(base, 0, base.layers());
        for (String target : values.list(TARGETS, String.class)) {
            targets.addAll(target.equals(ALL_LINEAR) ? allLinear.targets() : List.of(target));
        }
        targets.stream()
                .distinct()
                .filter(target -> modules.stream().noneMatch(module -> LoraSpec.matches(target, module)))
                .limit(MAX_EXPLAINED_TARGETS)
                .forEach(target -> reportInvalidTarget(values, base, target, allLinear.targets()));
        return base.withLora(inLastLayers(values, base, new LoraSpec(rank, allLinear.alpha(), targets, format)));
    }

    /** Applies {@code lora.layers} by giving each remaining target its full name. */
    private static LoraSpec inLastLayers(RecipeValues values, ModelSpec model, LoraSpec lora) {
        int layers = values.getInt(LAYERS);
        if (layers > model.layers()) {
            values.addContradiction(
                    LAYERS, "the model has only " + model.layers() + " layers", "Lower it, or set 0 for all layers");
        }
        if (layers == 0 || layers >= model.layers()) {
            return lora;
        }
        List<String> targets = LoraSpec.supportedModules(model, model.layers() - layers, model.layers()).stream()
                .filter(lora::adapts)
                .toList();
        if (targets.isEmpty()) {
            values.addContradiction(
                    LAYERS,
                    "lora.targets names nothing in the last " + layers + " layers",
                    "Raise it, or set 0 for all layers");
            return lora;
        }
        return lora.withTargets(targets);
    }

    private static void reportInvalidTarget(
            RecipeValues values, ModelSpec model, String target, List<String> validTargets) {
        String choicesHint = "Choose from " + String.join(", ", validTargets);
        if (LoraSpec.matches(target, "model.embed_tokens") || target.equals("lm_head")) {
            values.addContradiction(
                    TARGETS,
                    "the target " + target + " is the " + (target.equals("lm_head") ? "head" : "embedding")
                            + ", which cannot have an adapter",
                    choicesHint + ", or train all weights");
        } else if (!model.feedForward().isSwiGlu() && isInFeedForward(model, target)) {
            values.addContradiction(
                    TARGETS,
                    "the target " + target + " is in one of Steel-LLM's mixtures, which cannot have an adapter",
                    choicesHint + ", or train all weights");
        } else {
            values.addContradiction(
                    TARGETS,
                    "the target " + target + " names no linear layer of the model",
                    NearestName.of(target, Set.copyOf(validTargets))
                            .map(name -> "Did you mean " + name + "?")
                            .orElse(choicesHint));
        }
    }

    /** Synchronized so that concurrent job submissions build only one parameter table at a time. */
    private static synchronized boolean isInFeedForward(ModelSpec model, String target) {
        return ParameterTable.of(model).parameters().stream()
                .map(parameter -> "." + parameter.name() + ".")
                .anyMatch(name -> name.contains(".mlp.") && name.contains("." + target + "."));
    }
}
