package org.steelworks.ops.jobs.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.steelworks.core.id.RunId;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.shard.ShardListing;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.s3.FetchInputs;
import org.steelworks.ops.remote.s3.S3Input;
import org.steelworks.ops.run.data.RunDataState;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.RunOrigin;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.run.tokens.RunTokens;

/**
 * Decides a run's tokens, hashes its starting model and tokenizer, and checks that its folder belongs to the same
 * recipe.
 *
 * @param spec the prepared run
 * @param storedRecord its data record; null for a new run
 */
record IdentifyRun(
        RunId id,
        Recipe recipe,
        RunSpec.Training spec,
        Path dir,
        long fence,
        DataRecord storedRecord,
        ShardListing listing)
        implements ChildTask<IdentifyRun.Identity> {
    /** The run's recipe and prepared spec with all decisions, and their digests. */
    record Identity(Recipe recipe, RunSpec.Training spec, RunDataState.Digests digests, List<String> warnings) {}

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "checking "
                + Stream.of(dir.toString(), spec.model().init(), spec.model().tokenizer())
                        .filter(Objects::nonNull)
                        .distinct()
                        .collect(Collectors.joining(" and "));
    }

    @Override
    public Identity run(TaskProgress progress) throws IOException {
        fetchTokenizerOfShards(progress);
        RunTokens tokens = RunTokens.of(recipe, dir, listing.packed());
        RunSpec.Training decided = tokens.applyTo(spec);
        RunDataState state = RunDataState.of(decided, dir, storedRecord, listing);
        RunFolder folder = state.folder(id, dir, tokens.recipe(), fence);
        RunOrigin.rewriteInheritedManifests(folder);
        FolderRecipe.requireSame(folder, RunRecipes.reader());
        if (tokens instanceof RunTokens.FromShards found && found.description().tokenizer() != null) {
            RunTokenizer.ensureCopied(Path.of(found.description().tokenizer()), dir);
        }
        Optional<SettingsRule.Warning> limit = listing.validation() == null
                ? Optional.empty()
                : SettingsRule.checkValidationLimit(
                        decided.train(), listing.validation().blocks());
        return new Identity(
                tokens.recipe(),
                decided,
                state.digests(),
                Stream.concat(tokens.warnings().stream(), limit.stream())
                        .map(SettingsRule.Warning::text)
                        .toList());
    }

    /** A data node may have downloaded the shards alone. Without their tokenizer the run still starts, with a warning. */
    private void fetchTokenizerOfShards(TaskProgress progress) {
        List<S3Input> indexes = S3Input.shards(spec, S3Input.Part.INDEX);
        if (indexes.isEmpty()
                || spec.model().tokenizer() != null
                || RunInputCopies.hasStarted(dir)
                || listing.packed().stream().allMatch(set -> Files.isDirectory(set.tokenizerCopy()))) {
            return;
        }
        try {
            new FetchInputs(indexes).run(progress);
        } catch (IOException e) {
            LoggerFactory.getLogger(IdentifyRun.class)
                    .warn("The tokenizer of the shards of run {} was not downloaded: {}", id, e.getMessage());
        }
    }
}
