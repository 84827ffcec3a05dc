package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.FixedRecipeKeys.TEACHER;
import static org.steelworks.core.recipe.RecipeKey.DefaultValue.builtIn;
import static org.steelworks.core.recipe.RecipeKeys.CROSS_ENTROPY;
import static org.steelworks.core.recipe.RecipeKeys.key;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.recipe.type.ScalarTypes;
import org.steelworks.core.recipe.type.ValueType;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;

/** Declares, checks and reads the recipe's {@code distill} section. */
final class DistillKeys {
    /** The prefix of the section's keys. */
    static final String SECTION = "distill.";

    private static final String WEIGHT = "distill.weight";
    private static final String BETA = "distill.beta";
    private static final String TEMPERATURE = "distill.temperature";
    private static final String ON_POLICY = "distill.on_policy";
    private static final String NEW_TOKENS = "distill.new_tokens";
    private static final String LENGTH = "data.sequence_length";
    private static final ValueType FRACTION = new ScalarTypes.Decimal(0, false, Math.nextUp(1.0));

    /** The keys besides the teacher. */
    static final List<String> SETTINGS = List.of(WEIGHT, BETA, TEMPERATURE, ON_POLICY, NEW_TOKENS);

    private DistillKeys() {}

    static void declare() {
        key(
                TEACHER,
                new PathTypes.ModelRefType(true, HubPart.MODEL, true),
                builtIn(null),
                CROSS_ENTROPY,
                "Frozen model whose next-token distributions the run learns: anything that model.init takes, or"
                        + " stages.N for an earlier stage of a pipeline. It needs the student's tokenizer; null: none.");
        key(
                WEIGHT,
                FRACTION,
                builtIn(1.0),
                CROSS_ENTROPY,
                "The loss is (1 - weight) x cross-entropy + weight x divergence from the teacher.");
        key(
                BETA,
                FRACTION,
                builtIn(0.0),
                CROSS_ENTROPY,
                "Selects the generalized Jensen-Shannon divergence: 0 is the forward KL, and 1 the reverse KL.");
        key(
                TEMPERATURE,
                RecipeKeys.POSITIVE,
                builtIn(1.0),
                CROSS_ENTROPY,
                "Divides both models' logits in the divergence, and the student's when it samples. The loss is not"
                        + " scaled by its square.");
        key(
                ON_POLICY,
                FRACTION,
                builtIn(0.0),
                CROSS_ENTROPY,
                "SFT only: the share of examples whose last answer the student samples itself. With 1, prompts need"
                        + " no answers.");
        key(
                NEW_TOKENS,
                RecipeKeys.COUNT,
                builtIn(512L),
                CROSS_ENTROPY,
                "Maximum length of a sampled answer in tokens.");
    }

    /** Replaces a teacher that is the folder of an earlier stage with the name of that stage. */
    static void nameEarlierStage(RecipeValues values, Path recipeFolder, List<Path> earlierFolders) {
        // A relative path that does not exist yet has the form of a hub name.
        Object teacher = values.get(TEACHER);
        if (teacher != null) {
            int index = earlierFolders.stream()
                    .map(folder -> folder.toAbsolutePath().normalize())
                    .toList()
                    .indexOf(recipeFolder
                            .resolve(teacher.toString())
                            .toAbsolutePath()
                            .normalize());
            if (index >= 0) {
                values.set(TEACHER, RecipeKeys.STAGES + "." + (index + 1));
            }
        }
    }

    /** Returns the model of the stage that the teacher names. Records a problem and returns null if there is none. */
    static ModelSpec stageModel(RecipeValues values, int number, List<Recipe> earlierStages) {
        if (number >= 1
                && number <= earlierStages.size()
                && earlierStages.get(number - 1).spec().kind().trains()) {
            return earlierStages.get(number - 1).training().model().spec().base();
        }
        values.addContradiction(
                TEACHER,
                "no earlier stage of a pipeline has the number " + number + " and trains a model",
                "Count the stages from 1, or name a folder, a run or a hub model");
        return null;
    }

    /** Refuses the section's other keys, unless the recipe turns the teacher off with an explicit null. */
    static void checkWithoutTeacher(RecipeValues values) {
        SETTINGS.stream()
                .filter(key -> values.rawValue(TEACHER) == null && values.rawValue(key) != null)
                .findFirst()
                .ifPresent(key -> values.addContradiction(
                        key,
                        "without distill.teacher the run would train on the cross-entropy alone",
                        "Add distill.teacher, or remove the section distill"));
    }

    /** Checks the recipe against both models, and caps a fine-tuning run's default sequence length. */
    static DistillSpec build(RunKind kind, RecipeValues values, ModelSpec student, ModelSpec teacher) {
        if (kind.isFineTuning()) {
            values.overrideDefault(LENGTH, Math.min(values.getLong(LENGTH), teacher.maxPositions()));
        }
        if (values.getLong(LENGTH) > teacher.maxPositions()) {
            values.addContradiction(
                    LENGTH,
                    "the value " + values.getLong(LENGTH) + " is longer than the teacher's " + teacher.maxPositionsKey()
                            + " " + teacher.maxPositions(),
                    "Shorten the sequences or change distill.teacher");
        }
        checkLossAndKernels(values);
        if (teacher.feedForward().mixesPositions() && "apart".equals(values.text("data.packing"))) {
            values.addContradiction(
                    "data.packing",
                    "the teacher's " + teacher.feedForward().kind().key()
                            + " mixes all tokens of a row, so an example would see its neighbours",
                    "Use packing: none");
        }
        if (values.getDouble(ON_POLICY) > 0) {
            checkOnPolicy(kind, values, student, teacher);
        }
        return new DistillSpec(
                teacher,
                values.getDouble(WEIGHT),
                values.getDouble(BETA),
                values.getDouble(TEMPERATURE),
                values.getDouble(ON_POLICY),
                values.getInt(NEW_TOKENS),
                List.of(),
                values.text(TEACHER));
    }

    private static void checkLossAndKernels(RecipeValues values) {
        requireNeutral(values, "train.loss.z_loss", 0);
        requireNeutral(values, "train.loss.label_smoothing", 0);
        requireNeutral(values, "train.loss.logit_scale", 1);
        if (values.choice("train.kernels", TrainSpec.Kernels.class) == TrainSpec.Kernels.FUSED) {
            values.addContradiction(
                    "train.kernels",
                    "there are no fused kernels for a run with a teacher",
                    "Remove the key, and the run takes the stock kernels");
        }
    }

    private static void requireNeutral(RecipeValues values, String key, double neutral) {
        if (values.getDouble(key) != neutral) {
            values.addContradiction(
                    key, "the loss of a run with a teacher has no such option", "Remove the key, or distill.teacher");
        }
    }

    private static void checkOnPolicy(RunKind kind, RecipeValues values, ModelSpec student, ModelSpec teacher) {
        if (!kind.isFineTuning()) {
            values.addContradiction(
                    ON_POLICY,
                    "pretraining has no prompts for the student to answer",
                    "Remove the key, or use kind: sft");
            return;
        }
        if (student.feedForward().mixesPositions()) {
            values.addContradiction(
                    ON_POLICY,
                    "the student's " + student.feedForward().kind().key()
                            + " mixes all tokens of a call, so generation would not match the model that is trained",
                    "Remove the key, or use a student with another FFN_type");
        } else if (teacher.feedForward().mixesPositions()) {
            values.addContradiction(
                    ON_POLICY,
                    "the teacher's " + teacher.feedForward().kind().key()
                            + " mixes all tokens of a row, so a sampled answer would see its neighbours",
                    "Remove the key, or use a teacher with another FFN_type");
        }
        ExamplesSpec examples = FineTuningKeys.examples(values);
        if (Stream.concat(examples.train().stream(), examples.validation().stream())
                .anyMatch(source -> source.learn() == ExamplesSpec.LossScope.ALL)) {
            values.addContradiction(
                    ON_POLICY,
                    "a file with learn: all has no prompts, because all its tokens are trained",
                    "Remove learn: all, or this key");
        }
        if (examples.tooLong() == ExamplesSpec.OverlengthPolicy.LLAMA_FACTORY) {
            values.addContradiction(
                    "data.too_long",
                    "llama-factory may cut off the end of a prompt, which asks the student for its answer",
                    "With distill.on_policy, use cut or drop");
        }
    }

    /** Returns which answers the student samples, or null if the run has no teacher. */
    static ExamplesSpec.OnPolicy onPolicy(RecipeValues values) {
        return values.get(TEACHER) == null
                ? null
                : new ExamplesSpec.OnPolicy(values.getDouble(ON_POLICY), values.getInt(NEW_TOKENS));
    }
}
