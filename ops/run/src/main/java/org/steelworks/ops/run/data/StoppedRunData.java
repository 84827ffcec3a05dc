package org.steelworks.ops.run.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.id.JobId;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.DataRequest;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.MixtureChange;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;

/** Changes the data of a stopped run. The change takes effect when the run resumes. */
public final class StoppedRunData {
    private StoppedRunData() {}

    /** An actor that changes a stopped job's data in a child process, replies and stops. */
    public static Behavior<Void> changeBehavior(DataRequest request) {
        return Behaviors.<Object>setup(context -> {
                    CompletionStage<JobAnswer> result =
                            ChildTasks.of(context.getSystem()).start(task(request));
                    context.pipeToSelf(
                            result, (answer, failure) -> failure == null ? answer : DataChangeReplies.refused(failure));
                    return Behaviors.receiveMessage(answer -> {
                        request.change().replyTo().tell((JobAnswer) answer);
                        return Behaviors.stopped();
                    });
                })
                .narrow();
    }

    private static ChildTask<JobAnswer> task(DataRequest request) {
        if (request.change() instanceof RunCommand.MixData mix) {
            return new Mix(request.job(), request.recipe(), request.dir(), mix.weights());
        }
        RunCommand.AddData add = (RunCommand.AddData) request.change();
        return new Add(
                request.job(),
                request.recipe(),
                request.dir(),
                add.paths().stream().map(Path::of).toList(),
                add.set());
    }

    private record Mix(JobId job, Recipe recipe, Path dir, Map<String, Double> weights)
            implements ChildTask<JobAnswer> {
        @Override
        public ChildTask.Kind kind() {
            return ChildTask.Kind.REQUEST;
        }

        @Override
        public String activity() {
            return "changing the mixture of " + dir;
        }

        @Override
        public JobAnswer run(TaskProgress progress) throws IOException {
            Disk.createFolders(dir);
            return DataChangeReplies.mixed(job, mix(recipe, dir, weights));
        }
    }

    private record Add(JobId job, Recipe recipe, Path dir, List<Path> paths, String set)
            implements ChildTask<JobAnswer> {
        @Override
        public ChildTask.Kind kind() {
            return ChildTask.Kind.JOB;
        }

        @Override
        public String activity() {
            return "reading the shards in " + paths;
        }

        @Override
        public JobAnswer run(TaskProgress progress) throws IOException {
            Disk.createFolders(dir);
            return DataChangeReplies.added(job, add(recipe, dir, paths, set));
        }
    }

    /**
     * Adds shards to a stopped run of {@code train} or {@code quickstart}.
     *
     * @param dir the run folder
     * @param paths absolute paths of shard files or folders
     * @param set the target shard set, as a 0-based index or an absolute path; may be null if the run has only one
     * @throws NoSuchFileException if the folder holds no run
     * @throws IOException if a shard cannot be added, or another process uses the folder
     */
    public static Addition add(Path dir, List<Path> paths, String set) throws IOException {
        return add(recipe(dir), dir, paths, set);
    }

    /**
     * Changes the mixture weights of a stopped run of {@code train} or {@code quickstart}.
     *
     * @param dir the run folder
     * @param weights keyed by a set's index or absolute path; omitted sets keep their weights
     * @throws NoSuchFileException if the folder holds no run
     * @throws IOException if the weights are invalid for the run, or another process uses the folder
     */
    public static MixtureChange mix(Path dir, Map<String, Double> weights) throws IOException {
        return mix(recipe(dir), dir, weights);
    }

    private static Recipe recipe(Path dir) throws IOException {
        Path recipe = dir.resolve(RunFolder.RECIPE);
        if (!Files.isRegularFile(recipe)) {
            throw new NoSuchFileException(recipe
                    + ": there is no such file; specify the folder of a training run (the --dir of steel train)");
        }
        return RunRecipes.reader().read(recipe, new Overrides(List.of(), Map.of()));
    }

    private static Addition add(Recipe recipe, Path dir, List<Path> paths, String set) throws IOException {
        RunSpec.Training spec = checkedSpec(recipe, dir);
        RunDataFile data = loadDataFile(recipe, dir);
        try (AddedShards added = AddedShards.open(spec, data, paths, set)) {
            data.addToStopped(added.addition());
            return added.addition();
        }
    }

    private static MixtureChange mix(Recipe recipe, Path dir, Map<String, Double> weights) throws IOException {
        Map<Integer, Double> requested = RequestedWeights.of(checkedSpec(recipe, dir), weights);
        return loadDataFile(recipe, dir).changeMixtureOfStopped(requested);
    }

    /**
     * Throws if this kind of run does not allow data changes.
     *
     * @param run the run's name in the error message
     */
    public static void requireChangeableData(RunSpec spec, String run) throws IOException {
        if (!spec.kind().trains()) {
            throw new IOException(run + " is of kind " + spec.kind().key() + ": only training has data to change");
        }
        if (spec.kind().isFineTuning()) {
            throw new IOException(run + " is of kind " + spec.kind().key()
                    + " and keeps the examples that it began with: to train on other examples, start a new"
                    + " run with this one as its model.init");
        }
    }

    private static RunSpec.Training checkedSpec(Recipe recipe, Path dir) throws IOException {
        requireChangeableData(recipe.spec(), dir.toString());
        return recipe.training();
    }

    private static RunDataFile loadDataFile(Recipe recipe, Path dir) throws IOException {
        RunSpec.Training spec = recipe.training();
        DataRecord record = RunDataFile.read(dir);
        if (record != null) {
            return RunDataFile.of(dir, RunDataState.weights(spec), spec.train().globalBatch(), record);
        }
        try (RunData opened = RunData.open(spec, dir)) {
            FolderRecipe.requireSame(opened.folder(new RunId("stopped"), dir, recipe, 0), RunRecipes.reader());
            return opened.dataFile();
        }
    }
}
