package org.steelworks.ops.run.tokens;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.steelworks.checkpoint.huggingface.TokenizerFiles;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec.ValidationRule;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.ops.run.recipe.SettingsRule.Warning;

/**
 * A recipe whose open keys and token ids are decided. A new run decides them by {@link TokenRule}, and stores them in
 * its recipe, its model configuration and its copy of the tokenizer. A run that has started keeps what it stored. The
 * factory methods read from disk.
 */
public sealed interface RunTokens {
    /** A new pretraining run, whose token ids come from the indexes of its shards. */
    record FromShards(Recipe recipe, TokenDescription description, List<Warning> warnings) implements RunTokens {}

    /** A run that has started, a fork, a fine-tuning run, or a run whose shards have no index on this machine. */
    record FromRecipe(Recipe recipe, List<Warning> warnings) implements RunTokens {
        public FromRecipe(Recipe recipe) {
            this(recipe, List.of());
        }
    }

    Recipe recipe();

    List<Warning> warnings();

    /**
     * Decides for the run in a folder, which may have started.
     *
     * @param shards the indexes of the run's shards
     * @throws InvalidShard if the sources contradict each other
     */
    static RunTokens of(Recipe recipe, Path dir, List<PackedWith> shards) throws IOException {
        return RunInputCopies.hasStarted(dir) ? new FromRecipe(resumed(recipe, dir)) : ofNewRun(recipe, shards);
    }

    /** Decides like {@link #of} for a run that has not started. */
    static RunTokens ofNewRun(Recipe recipe, List<PackedWith> shards) throws IOException {
        RunSpec.Training run = recipe.training();
        if (run.fork() != null) {
            return new FromRecipe(recipe);
        }
        if (run.kind().isFineTuning() || shards.isEmpty()) {
            return new FromRecipe(AutoKeys.ofNewRun(recipe, OptionalInt.empty()), TeacherTokens.check(run));
        }
        return fromShards(recipe, TokenSourceReader.ofNewRun(run, shards));
    }

    private static FromShards fromShards(Recipe recipe, TokenSources sources) throws IOException {
        ModelSpec model = recipe.training().model().spec();
        OptionalInt requestedIgnoreIndex = AutoKeys.isOpen(recipe, AutoKeys.IGNORE_INDEX)
                ? OptionalInt.empty()
                : OptionalInt.of(recipe.training().train().ignoreIndex());
        TokenRule.Result result = TokenRule.resolve(sources, requestedIgnoreIndex);
        TokenDescription tokens = result.tokens();
        Recipe decided = AutoKeys.ofNewRun(recipe, OptionalInt.of(tokens.ignoreIndex()));
        List<Warning> warnings = new ArrayList<>(result.warnings());
        warnings.addAll(TeacherTokens.check(recipe.training(), tokens));
        Optional<String> misfit =
                sources.start().flatMap(start -> SettingsRule.checkStartingModel(model, start.spec()));
        if (misfit.isPresent()) {
            throw new InvalidShard(misfit.get());
        }
        if (tokens.tokenizer() != null) {
            TokenizerFiles.autoTokenizer(Path.of(tokens.tokenizer()))
                    .caveat(model)
                    .ifPresent(caveat -> warnings.add(
                            new Warning("model.config", "for the export, " + caveat, "The model card will say so")));
        }
        ModelSpec withTokens = tokens.applyTo(model);
        if (withTokens.blocks().paddingRow() != model.blocks().paddingRow()) {
            warnings.add(new Warning(
                    "model.config",
                    "its pad_token_id " + model.blocks().paddingRow() + " is not only padding in the shards, so the"
                            + " run trains that token's embedding instead of keeping it fixed",
                    "Set pad_token_id to null in the configuration to remove this warning"));
        }
        return new FromShards(withModel(decided, withTokens), tokens, warnings);
    }

    /** Makes the decisions that do not need the shards. For a run that has started, that is all of them. */
    static Recipe beforeShards(Recipe recipe, Path dir) throws IOException {
        return RunInputCopies.hasStarted(dir) ? resumed(recipe, dir) : AutoKeys.withCurrentRule(recipe);
    }

    private static Recipe resumed(Recipe recipe, Path dir) throws IOException {
        String recorded = FolderRecipe.recorded(dir);
        if (recorded.isEmpty()) {
            return recipe;
        }
        FixedRecipeKeys run = RunRecipes.reader().fixedKeys(recorded, RunFolder.RECIPE, dir);
        Recipe decided = AutoKeys.inheritFromRun(recipe, run);
        ValidationRule rule = AutoKeys.validationRule(run.values().get(AutoKeys.VALIDATION_RULE));
        ValidationRule requested = decided.training().train().validationRule();
        if (requested != rule) {
            throw new IOException(AutoKeys.VALIDATION_RULE + " is " + requested.key() + ", but the run in " + dir
                    + " has " + rule.key()
                    + ", and its curve must stay comparable: remove the key, or change it in a fork");
        }
        ModelSpec model = decided.training().model().spec();
        return RunInputCopies.storedModel(dir)
                .filter(ModelSpec::hasRecordedIds)
                .map(stored -> withModel(decided, model.withTokenIdsOf(stored)))
                .orElse(decided);
    }

    private static Recipe withModel(Recipe recipe, ModelSpec model) {
        return new Recipe(recipe.training().withModel(model), recipe.settings(), recipe.stages());
    }

    /** Applies the decisions to the spec that was prepared from the same recipe. */
    default RunSpec.Training applyTo(RunSpec.Training prepared) {
        RunSpec.Training decided = recipe().training();
        return prepared.withModel(
                        prepared.model().spec().withTokenIdsOf(decided.model().spec()))
                .withTraining(
                        prepared.train()
                                .withIgnoreIndex(decided.train().ignoreIndex())
                                .withValidationRule(decided.train().validationRule()),
                        prepared.objective());
    }

    /**
     * Checks that shards fit a run whose tokens are decided.
     *
     * @return the digest of the run's tokenizer, or empty if the run does not record one
     * @throws InvalidShard on a mismatch; the message names both sides
     */
    static Optional<String> check(RunSpec.Training run, List<PackedWith> shards) throws IOException {
        boolean recorded = run.model().spec().hasRecordedIds();
        // Runs without recorded ids began without a look at the indexes of subfolders.
        TokenSources sources = TokenSourceReader.ofShards(
                run, shards.stream().filter(set -> recorded || !set.nested()).toList());
        TokenAgreementRule.checkShards(sources);
        if (sources.named().isPresent()) {
            return sources.named().map(KnownTokenizer::digest);
        }
        return recorded ? shards.stream().findFirst().map(PackedWith::tokenizerDigest) : Optional.empty();
    }
}
