package org.steelworks.core.recipe;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.NamePattern;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.core.spec.ParameterGroup;
import org.steelworks.core.spec.TrainSpec;

/** Builds the optimizer settings from a recipe's values, and checks them against the model. */
final class OptimizerSpecs {
    private static final String GROUPS = "train.optimizer.groups";
    private static final String MOMENTUM = "train.optimizer.momentum";
    private static final String NESTEROV = "train.optimizer.nesterov";
    private static final String NS_STEPS = "train.optimizer.ns_steps";
    private static final String ADJUSTMENT = "train.optimizer.adjust_lr_fn";
    private static final List<String> MUON_KEYS = List.of(MOMENTUM, NESTEROV, NS_STEPS, ADJUSTMENT);

    private OptimizerSpecs() {}

    static OptimizerName name(RecipeValues values) {
        return values.choice("train.optimizer.name", OptimizerName.class);
    }

    static TrainSpec.Optimizer build(RecipeValues values) {
        List<Double> betas = values.list("train.optimizer.betas", Double.class);
        return new TrainSpec.Optimizer(
                values.getDouble("train.optimizer.lr"),
                betas.get(0),
                betas.get(1),
                values.getDouble("train.optimizer.eps"),
                values.getDouble("train.optimizer.weight_decay"),
                values.list("train.optimizer.no_decay", String.class),
                values.getDouble("train.optimizer.grad_clip"),
                values.list(GROUPS, ParameterGroup.class),
                name(values) == OptimizerName.MUON ? muon(values) : null);
    }

    private static MuonSpec muon(RecipeValues values) {
        return new MuonSpec(
                values.getDouble(MOMENTUM),
                (boolean) values.get(NESTEROV),
                values.getInt(NS_STEPS),
                values.choice(ADJUSTMENT, MuonSpec.RateAdjustment.class));
    }

    /** Records a problem for each setting that would have no effect. */
    static void check(RecipeValues values, ParameterTable table) {
        checkGroups(values, table.parameters().stream().map(Parameter::name).toList());
        if (name(values) == OptimizerName.MUON) {
            return;
        }
        for (RecipeKey key : RecipeKeys.all()) {
            // A resolved recipe lists every key, so the defaults must be accepted.
            if (MUON_KEYS.contains(key.path()) && !key.defaultValue().value().equals(values.get(key.path()))) {
                values.addContradiction(
                        key.path(), "only Muon reads this key", "Remove it, or set train.optimizer.name: muon");
            }
        }
    }

    private static void checkGroups(RecipeValues values, List<String> names) {
        List<String> ungrouped = new ArrayList<>(names);
        for (ParameterGroup group : values.list(GROUPS, ParameterGroup.class)) {
            for (String pattern : group.patterns()) {
                if (names.stream().noneMatch(name -> NamePattern.matches(pattern, name))) {
                    values.addContradiction(
                            GROUPS,
                            "the pattern '" + pattern + "' matches no trained parameter",
                            "Match a whole name, such as " + names.get(0) + " or " + names.get(1)
                                    + ", with * for any text");
                } else if (ungrouped.stream().noneMatch(name -> NamePattern.matches(pattern, name))) {
                    values.addContradiction(
                            GROUPS,
                            "the pattern '" + pattern + "' matches only parameters of earlier groups",
                            "The first matching group applies, so move this one up");
                }
            }
            ungrouped.removeIf(group::matches);
        }
    }
}
