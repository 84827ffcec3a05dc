package org.steelworks.ops.jobs.train;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.id.RunId;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.shard.ShardListing;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.data.RunDataState;
import org.steelworks.ops.run.files.FolderRecipe;
import org.steelworks.ops.run.files.RunFolder;
import org.steelworks.ops.run.files.RunRecipes;
import org.steelworks.ops.run.history.RunOrigin;

/**
 * Hashes a run's starting model and tokenizer, and checks that its folder belongs to the same recipe.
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
        implements ChildTask<RunDataState.Digests> {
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
    public RunDataState.Digests run(TaskProgress progress) throws IOException {
        RunDataState state = RunDataState.of(spec, dir, storedRecord, listing);
        RunFolder folder = state.folder(id, dir, recipe, fence);
        RunOrigin.rewriteInheritedManifests(folder);
        FolderRecipe.requireSame(folder, RunRecipes.reader());
        return state.digests();
    }
}
