package org.steelworks.core.recipe;

import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.ledger.Mixture;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ForkSpec;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;

/** Builds the specification of a training run from a recipe's values, and checks the values against each other. */
final class TrainingSpecs {

    static final String INIT = "model.init";

    private final Function<Path, ModelSpec> modelConfigs;

    TrainingSpecs(Function<Path, ModelSpec> modelConfigs) {
        this.modelConfigs = modelConfigs;
    }

    RunSpec.Training build(RunKind kind, RecipeValues values, List<Recipe> earlierStages) {
        ModelSpec previousModel = earlierStages.stream()
                .filter(stage -> stage.spec().kind().trains())
                .reduce((first, second) -> second)
                .map(stage -> stage.training().model().spec())
                .orElse(null);
        long leafSize = values.getLong("train.micro_batch") * values.getLong("train.accumulate");
        long globalBatch = values.getLong("train.global_batch");
        if (globalBatch % leafSize != 0) {
            values.addContradiction(
                    "train.global_batch",
                    "the value " + globalBatch + " is not a multiple of train.micro_batch x train.accumulate = "
                            + leafSize,
                    "Choose " + Math.max(leafSize, globalBatch / leafSize * leafSize) + " or "
                            + (globalBatch / leafSize + 1) * leafSize);
            values.throwIfInvalid();
        }
        values.setDerived("train.schedule.micro_steps", globalBatch / leafSize * values.getLong("train.accumulate"));
        values.setDerived("train.schedule.decay_steps", values.getLong("train.steps"));
        if (TrainSpec.Device.CUDA.key().equals(values.text("train.device"))) {
            values.overrideDefault("cluster.replicas", (long) ClusterSpec.CUDA_REPLICAS);
            values.overrideDefault(FixedRecipeKeys.THREADS, (long) ClusterSpec.CUDA_THREADS);
        } else if (values.choice("train.kernels", TrainSpec.Kernels.class) == TrainSpec.Kernels.FUSED) {
            values.addContradiction(
                    "train.kernels",
                    "the fused kernels run only on a GPU",
                    "Set train.device: cuda, or remove the key");
        }
        if (kind.isFineTuning()) {
            FineTuningKeys.check(kind, values);
        }
        checkRetentionAndFork(values);
        ClusterSpec cluster = JobSpecs.cluster(
                        values,
                        values.getLong("cluster.replicas"),
                        values.choice("cluster.other_machines", ClusterSpec.FingerprintMismatchPolicy.class))
                .withAuditEvery(values.getLong("cluster.audit_every"));
        if (cluster.minWorkers() > globalBatch / leafSize) {
            values.addContradiction(
                    "cluster.workers.min",
                    "the value " + cluster.minWorkers() + " is more than the " + globalBatch / leafSize
                            + " leaves of a step (train.global_batch / (micro_batch x accumulate)), and each worker needs "
                            + "at least one",
                    "Lower cluster.workers.min, or train.micro_batch or train.accumulate");
        }
        if (kind.isFineTuning()) {
            ModelSource initialModel = model(values, INIT, previousModel);
            values.throwIfInvalid();
            DistillSpec distill = distill(kind, values, initialModel.spec(), earlierStages);
            TrainingLimits.check(kind, values, initialModel.spec());
            FineTuningKeys.checkModel(kind, values, initialModel.spec());
            values.throwIfInvalid();
            return new RunSpec.Training(
                    initialModel,
                    new DataSpec(List.of(), List.of(), FineTuningKeys.sequenceLength(kind, values), order(values)),
                    train(values, distill),
                    FineTuningKeys.examples(values),
                    FineTuningKeys.objective(kind, values),
                    checkpoint(values),
                    cluster,
                    fork(values));
        }
        ModelSource model = model(values, "model.config", null);
        checkMixture(values);
        values.throwIfInvalid();
        DistillSpec distill = distill(kind, values, model.spec(), earlierStages);
        TrainingLimits.check(kind, values, model.spec());
        values.throwIfInvalid();
        return new RunSpec.Training(
                model, data(values), train(values, distill), null, null, checkpoint(values), cluster, fork(values));
    }

    /** Returns null if the run has no teacher. */
    private DistillSpec distill(RunKind kind, RecipeValues values, ModelSpec student, List<Recipe> earlierStages) {
        String source = values.text(FixedRecipeKeys.TEACHER);
        if (source == null) {
            DistillKeys.checkWithoutTeacher(values);
            return null;
        }
        OptionalInt stage = DistillSpec.stageOf(source);
        ModelSpec teacher = stage.isPresent()
                ? DistillKeys.stageModel(values, stage.getAsInt(), earlierStages)
                : readModel(values, FixedRecipeKeys.TEACHER, null, ModelSpec::base);
        values.throwIfInvalid();
        return DistillKeys.build(kind, values, student, teacher);
    }

    private static void checkRetentionAndFork(RecipeValues values) {
        long keepEvery = values.getLong("checkpoint.keep_every");
        if (keepEvery % values.getLong("checkpoint.every_steps") != 0) {
            values.overrideDefault("checkpoint.every_steps", keepEvery);
        }
        long saveEvery = values.getLong("checkpoint.every_steps");
        if (keepEvery % saveEvery != 0) {
            values.addContradiction(
                    "checkpoint.keep_every",
                    "the value " + keepEvery + " is not a multiple of checkpoint.every_steps " + saveEvery
                            + ", so those steps are not saved",
                    "Choose " + (keepEvery / saveEvery + 1) * saveEvery + ", or change checkpoint.every_steps");
        }
        boolean hasForkSettings = values.getLong("fork.step") > 0
                || !values.list("fork.weights", Double.class).isEmpty();
        if (hasForkSettings && values.text("fork.run") == null) {
            values.addContradiction("fork.run", "the fork names no run", "Give the parent's folder, or use steel fork");
        }
    }

    /**
     * @param key the key that names the model's configuration or folder
     * @param previousModel the previous stage's model, used if the key is inherited
     */
    private ModelSource model(RecipeValues values, String key, ModelSpec previousModel) {
        if (values.isInherited(key)) {
            capAndCheckSequenceLength(values, previousModel);
            return new ModelSource(
                    null, LoraKeys.apply(values, previousModel, true), null, values.text("model.tokenizer"));
        }
        ModelSpec spec = readModel(values, key, values.storedModel(), model -> {
            ModelSpec adapted = LoraKeys.apply(values, model, values.text(INIT) != null || values.isInherited(INIT));
            if (key.equals(INIT)) {
                capAndCheckSequenceLength(values, adapted);
            } else {
                checkAgainstModel(values, adapted);
            }
            return adapted;
        });
        return new ModelSource(pathOf(values, key).toString(), spec, values.text(INIT), values.text("model.tokenizer"));
    }

    private static Path pathOf(RecipeValues values, String key) {
        Path path = Path.of(values.text(key));
        return FixedRecipeKeys.COPIED_MODELS.contains(key) ? StepName.folderOf(path) : path;
    }

    /**
     * Reads the architecture that a key names. Records a problem and returns null if it cannot be used.
     *
     * @param stored the architecture that the run has stored, or null
     * @param adapt checks the architecture against the recipe, and applies the recipe to it
     */
    private ModelSpec readModel(RecipeValues values, String key, ModelSpec stored, UnaryOperator<ModelSpec> adapt) {
        boolean isFolder = FixedRecipeKeys.COPIED_MODELS.contains(key);
        Path config = pathOf(values, key);
        if (isFolder ? !Files.exists(config) : stored == null && !Files.isRegularFile(config)) {
            values.addMissingPath(
                    key,
                    "there is no " + (isFolder ? "folder " : "file ") + config,
                    "Paths are relative to the recipe's folder");
            return null;
        }
        try {
            // A hub model's weights may not have been downloaded yet.
            boolean onHub = isFolder && values.isOnHub(key);
            return adapt.apply(
                    stored != null ? stored : modelConfigs.apply(onHub ? config.resolve("config.json") : config));
        } catch (IllegalArgumentException | UncheckedIOException e) {
            values.addContradiction(
                    key,
                    config + ": " + e.getMessage(),
                    values.isOnHub(key) ? "Name another model" : "Correct that file");
            return null;
        }
    }

    /**
     * Caps the default sequence length at the model's context length. Fine-tuning examples vary in length, so a short
     * context is not an error. Mistral's default also ends at its window, within which it has faster kernels.
     */
    private static void capAndCheckSequenceLength(RecipeValues values, ModelSpec spec) {
        if (values.get("data.sequence_length") != null) {
            long length = Math.min(values.getLong("data.sequence_length"), spec.maxPositions());
            if (!spec.needsGeneralBlock(1) && spec.needsGeneralBlock((int) length)) {
                length = spec.attention().window();
            }
            values.overrideDefault("data.sequence_length", length);
        }
        checkAgainstModel(values, spec);
    }

    private static void checkAgainstModel(RecipeValues values, ModelSpec spec) {
        if (values.get("data.sequence_length") != null
                && values.getLong("data.sequence_length") > spec.maxPositions()) {
            values.addContradiction(
                    "data.sequence_length",
                    "the value " + values.getLong("data.sequence_length") + " is longer than the model's "
                            + spec.maxPositionsKey() + " " + spec.maxPositions(),
                    "Shorten the sequences or change the model");
        }
        if (values.getLong("train.recompute_layers") > spec.layers()) {
            values.addContradiction(
                    "train.recompute_layers",
                    "the value " + values.getLong("train.recompute_layers") + " is more than the model's "
                            + spec.layers() + " layers",
                    "Use at most " + spec.layers());
        }
    }

    private static void checkMixture(RecipeValues values) {
        try {
            Mixture.integerWeights(values.list("data.train", ShardSource.class).stream()
                    .map(ShardSource::weight)
                    .toList());
        } catch (IllegalArgumentException e) {
            values.addContradiction("data.train", e.getMessage(), "Correct the weights");
        }
    }

    private static DataSpec data(RecipeValues values) {
        return new DataSpec(
                values.list("data.train", ShardSource.class),
                values.list("data.validation", ShardSource.class),
                values.getInt("data.sequence_length"),
                order(values));
    }

    private static DataSpec.Order order(RecipeValues values) {
        return values.choice("data.order", DataSpec.Order.class);
    }

    private static TrainSpec train(RecipeValues values, DistillSpec distill) {
        return new TrainSpec(
                values.getLong("train.steps"),
                values.getInt("train.global_batch"),
                values.getInt("train.micro_batch"),
                values.getInt("train.accumulate"),
                OptimizerSpecs.build(values),
                schedule(values),
                values.choice("train.precision", TrainSpec.Precision.class),
                values.getLong("train.seed"),
                AutoKeys.ignoreIndex(values.get(AutoKeys.IGNORE_INDEX)),
                loss(values, distill),
                values.choice("train.non_finite", TrainSpec.NonFinite.class),
                values.getLong("train.validate_every"),
                values.getInt("train.validate_batches"),
                values.getInt("train.recompute_layers"),
                values.choice("train.device", TrainSpec.Device.class),
                values.list("train.skip_samples", Long.class),
                values.choice("train.reduce_dtype", TrainSpec.ReduceDtype.class),
                AutoKeys.validationRule(values.text(AutoKeys.VALIDATION_RULE)),
                values.choice("train.kernels", TrainSpec.Kernels.class));
    }

    private static TrainSpec.Schedule schedule(RecipeValues values) {
        return new TrainSpec.Schedule(
                values.choice("train.schedule.name", TrainSpec.Schedule.Shape.class),
                values.getLong("train.schedule.warmup_steps"),
                values.getDouble("train.schedule.min_lr"),
                values.getInt("train.schedule.micro_steps"),
                values.getLong("train.schedule.decay_steps"),
                values.getDouble("train.schedule.decay_fraction"));
    }

    private static TrainSpec.Loss loss(RecipeValues values, DistillSpec distill) {
        if (values.get("train.loss.normalize") == null) {
            return new TrainSpec.Loss(TrainSpec.Loss.Normalize.TOKEN, 0, 0, 1);
        }
        return new TrainSpec.Loss(
                values.choice("train.loss.normalize", TrainSpec.Loss.Normalize.class),
                values.getDouble("train.loss.z_loss"),
                values.getDouble("train.loss.label_smoothing"),
                values.getDouble("train.loss.logit_scale"),
                distill);
    }

    static CheckpointSpec checkpoint(RecipeValues values) {
        return new CheckpointSpec(
                values.text("checkpoint.dir"),
                values.getLong("checkpoint.every_steps"),
                values.getDouble("checkpoint.every_minutes"),
                values.getInt("checkpoint.keep"),
                values.getLong("checkpoint.keep_every"),
                Objects.toString(values.get("checkpoint.mirror"), null));
    }

    static ForkSpec fork(RecipeValues values) {
        String run = values.text("fork.run");
        return run == null
                ? null
                : new ForkSpec(run, values.getLong("fork.step"), values.list("fork.weights", Double.class));
    }
}
