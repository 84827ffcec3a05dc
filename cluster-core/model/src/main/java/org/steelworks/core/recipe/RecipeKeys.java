package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.RecipeKey.DefaultValue.mandatory;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.RecipeKey.DefaultValue;
import org.steelworks.core.recipe.type.ListTypes;
import org.steelworks.core.recipe.type.NearestName;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.recipe.type.ScalarTypes;
import org.steelworks.core.recipe.type.ValueType;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.core.spec.RunKind;

/**
 * The registry of all recipe keys, with their types and defaults. Defaults follow Steel-LLM's pretraining settings if
 * it has an equivalent.
 */
final class RecipeKeys {
    static final Set<RunKind> PRETRAINING = EnumSet.of(RunKind.PRETRAIN);
    static final Set<RunKind> FINE_TUNING = kinds(RunKind::isFineTuning);
    static final Set<RunKind> TRAINING = kinds(RunKind::trains);
    static final Set<RunKind> SFT = EnumSet.of(RunKind.SFT);
    static final Set<RunKind> DPO = EnumSet.of(RunKind.DPO);
    static final Set<RunKind> GRPO = EnumSet.of(RunKind.GRPO);
    static final Set<RunKind> READS_ANSWERS = kinds(RunKind::readsAnswers);
    /** The run kinds whose loss is token cross-entropy. */
    static final Set<RunKind> CROSS_ENTROPY = kinds(RunKind::hasCrossEntropyLoss);

    static final Set<RunKind> PREPARE = EnumSet.of(RunKind.PREPARE);
    static final Set<RunKind> EVAL = EnumSet.of(RunKind.EVAL);
    static final Set<RunKind> VERIFY = EnumSet.of(RunKind.VERIFY);
    private static final Set<RunKind> PIPELINE = EnumSet.of(RunKind.PIPELINE);
    private static final Set<RunKind> ANY = EnumSet.allOf(RunKind.class);
    /** The run kinds that use workers directly. */
    static final Set<RunKind> USES_WORKERS = EnumSet.complementOf(EnumSet.of(RunKind.PIPELINE));

    /** The run kinds whose worker settings come from their own recipe rather than from another run's. */
    static final Set<RunKind> CONFIGURES_WORKERS = EnumSet.complementOf(EnumSet.of(RunKind.PIPELINE, RunKind.VERIFY));

    static final ValueType COUNT = new ScalarTypes.IntegerType(1, Integer.MAX_VALUE);
    static final ValueType COUNT_OR_ZERO = new ScalarTypes.IntegerType(0, Integer.MAX_VALUE);
    static final ValueType STEPS = new ScalarTypes.IntegerType(1, Long.MAX_VALUE);
    static final ValueType STEPS_OR_ZERO = new ScalarTypes.IntegerType(0, Long.MAX_VALUE);
    static final ValueType POSITIVE = new ScalarTypes.Decimal(0, true, Double.POSITIVE_INFINITY);
    static final ValueType NOT_NEGATIVE = new ScalarTypes.Decimal(0, false, Double.POSITIVE_INFINITY);
    static final ValueType PATH = new PathTypes.PathType(false, List.of());
    static final ValueType PATH_OR_NULL = new PathTypes.PathType(true, List.of());
    static final ValueType CONFIG = new PathTypes.ModelRefType(false, HubPart.CONFIG);
    static final ValueType MODEL = new PathTypes.ModelRefType(false, HubPart.MODEL);
    static final ValueType MODEL_OR_NULL = new PathTypes.ModelRefType(true, HubPart.MODEL);
    static final ValueType TOKENIZER = new PathTypes.ModelRefType(true, HubPart.TOKENIZER);

    /**
     * Keys that older resolved recipes lack. They are written only if set explicitly, so that a recipe resolves to the
     * same text in every build and a resent request is recognized as a duplicate.
     */
    private static final Set<String> WRITTEN_ONLY_IF_SET = Set.of(
            "cluster.device_model",
            "cluster.other_machines",
            "cluster.audit_every",
            "data.system",
            "data.thinking",
            "checkpoint.every_minutes",
            "checkpoint.keep_every",
            "checkpoint.mirror",
            "train.optimizer.groups",
            "train.optimizer.momentum",
            "train.optimizer.nesterov",
            "train.optimizer.ns_steps",
            "train.optimizer.adjust_lr_fn",
            AutoKeys.IGNORE_INDEX,
            AutoKeys.VALIDATION_RULE,
            "train.kernels",
            "train.reduce_dtype",
            "train.schedule.decay_fraction",
            "train.skip_samples",
            "fork.run",
            "fork.step",
            "fork.weights",
            FixedRecipeKeys.REPORT_MINUTES,
            FixedRecipeKeys.REPORT_PRUNE,
            "eval.device",
            "eval.precision",
            ObjectiveKeys.RECORD,
            ObjectiveKeys.COPIES,
            ObjectiveKeys.WEIGHTS,
            "prepare.skip_operators",
            "prepare.decontaminate");

    /** The key that lists a pipeline's stages. */
    static final String STAGES = "stages";

    /** A path may be declared several times, for different run kinds. */
    private static final List<RecipeKey> KEYS = new ArrayList<>();

    static {
        key("kind", choice(RunKind.values(), RunKind::key), mandatory(), ANY, "The kind of job.");
        key(
                STAGES,
                new ListTypes.Stages(),
                mandatory(),
                PIPELINE,
                "Recipes that run in order, given as files or inline. Each stage starts from the previous "
                        + "stage's model.");
        TrainingKeys.model();
        LoraKeys.declare();
        TrainingKeys.data();
        ExampleKeys.declare();
        TrainingKeys.train();
        TrainingKeys.optimizer();
        TrainingKeys.schedule();
        TrainingKeys.loss();
        DistillKeys.declare();
        ObjectiveKeys.declareDpo();
        ObjectiveKeys.declareGrpo();
        ObjectiveKeys.declareFeedback();
        JobKeys.declarePrepareKeys();
        JobKeys.declareEvalKeys();
        JobKeys.declareVerifyKeys();
        TrainingKeys.fork();
        TrainingKeys.checkpoint();
        TrainingKeys.report();
        TrackKeys.declare();
        JobKeys.declareClusterKeys();
    }

    private RecipeKeys() {}

    /** Selects kinds by a question, so that a new kind gets the keys that its answers imply. */
    static Set<RunKind> kinds(Predicate<RunKind> question) {
        Set<RunKind> kinds = EnumSet.allOf(RunKind.class);
        kinds.removeIf(question.negate());
        return kinds;
    }

    static void key(String path, ValueType type, DefaultValue fallback, Set<RunKind> kinds, String description) {
        KEYS.add(new RecipeKey(path, type, fallback, kinds, description));
    }

    static <E> ValueType choice(E[] values, java.util.function.Function<E, String> key) {
        return new ScalarTypes.Choice(Arrays.stream(values).map(key).toList());
    }

    /** Returns all keys in declaration order. */
    static List<RecipeKey> all() {
        return List.copyOf(KEYS);
    }

    /** Whether a resolved recipe contains the key even if it has its default value. */
    static boolean alwaysWritten(String path) {
        return !WRITTEN_ONLY_IF_SET.contains(path)
                && !path.startsWith(TrackKeys.SECTION)
                && !path.startsWith(FieldRole.SECTION)
                && !path.startsWith(ObjectiveKeys.ENVIRONMENT)
                && !path.startsWith(LoraKeys.SECTION)
                && !path.startsWith(DistillKeys.SECTION);
    }

    /** Whether any run kind has this key. */
    static boolean has(String path) {
        return KEYS.stream().anyMatch(key -> key.path().equals(path));
    }

    /** Whether the given run kind has this key. */
    static boolean has(String path, RunKind kind) {
        return KEYS.stream()
                .anyMatch(key -> key.path().equals(path) && key.kinds().contains(kind));
    }

    /** Whether the path has nested keys. */
    static boolean isSection(String path) {
        String prefix = path + ".";
        return KEYS.stream().anyMatch(key -> key.path().startsWith(prefix));
    }

    /** Returns the names directly inside a section. {@code ""} is the top level. */
    static Set<String> children(String section) {
        String prefix = section.isEmpty() ? "" : section + ".";
        Set<String> names = new LinkedHashSet<>();
        for (RecipeKey declared : KEYS) {
            String key = declared.path();
            if (key.startsWith(prefix)) {
                int end = key.indexOf('.', prefix.length());
                names.add(key.substring(prefix.length(), end < 0 ? key.length() : end));
            }
        }
        return names;
    }

    /**
     * Returns a hint for an unknown key: a similar name in the same section, the same name in another section, or the
     * section's keys.
     */
    static String suggestion(String section, String name) {
        String prefix = section.isEmpty() ? "" : section + ".";
        String similarSibling = NearestName.of(name, children(section)).orElse(null);
        if (similarSibling != null) {
            return "Did you mean " + prefix + similarSibling + "?";
        }
        Set<String> sameNamePaths = new LinkedHashSet<>();
        for (RecipeKey key : KEYS) {
            if (key.name().equals(name)) {
                sameNamePaths.add(key.path());
            }
        }
        return sameNamePaths.isEmpty()
                ? "Known here: " + String.join(", ", children(section))
                : "Did you mean " + String.join(" or ", sameNamePaths) + "?";
    }
}
