package org.steelworks.ops.cli.quickstart;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.ops.jobs.files.RunRecipes;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.node.wiring.NodeFailure;
import org.steelworks.ops.node.wiring.TrainJob;

/** The training run in a quickstart's folder, by the recipe that lies there. */
final class FolderRun {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path dir;
    private final int workers;
    private final QuickstartConsole console;

    FolderRun(Path dir, int workers, QuickstartConsole console) {
        this.dir = dir;
        this.workers = workers;
        this.console = console;
    }

    /**
     * Makes the folder, or refuses one that holds an earlier quickstart which nobody asked to go on with.
     *
     * @param made folders that tell of one; a user's own text may lie beside
     */
    void begin(boolean resume, String... made) throws IOException {
        if (!resume && Stream.of(made).anyMatch(folder -> Files.exists(dir.resolve(folder)))) {
            throw new IllegalArgumentException(dir + " holds an earlier quickstart: add --resume to go on with it, or"
                    + " name another folder with --dir");
        }
        Files.createDirectories(dir);
    }

    static Recipe read(Path recipe) {
        return RunRecipes.reader().read(recipe, new Overrides(List.of(), Map.of()));
    }

    /** Trains to the end; goes on where an interrupted run was, and counts its kills. */
    JobView train(LocalNode node, Recipe recipe, int kills) throws Exception {
        long steps = recipe.spec().train().steps();
        Path run = dir.resolve("run");
        RunRecord earlier = RunRecord.read(run);
        if (earlier.steps() > 0) {
            console.say("  step " + earlier.steps() + " of " + steps + " is done, kills so far: " + earlier.kills());
        }
        KillPlan plan = KillPlan.of(earlier.steps(), steps, workers, earlier.kills(), kills);
        JobView end = new TrainJob(
                        node,
                        recipe.resolvedYaml(),
                        steps,
                        dir.resolve("recipe.yaml").toString(),
                        run,
                        workers)
                .runUntilSignal(new TrainingStage(node::killWorker, console, steps, plan), console::say);
        if (end.state() != JobState.SUCCEEDED) {
            throw new NodeFailure("training ended as " + end.state() + " at step " + end.step() + ": " + end.reason()
                    + "; logs are in " + dir.resolve("node/logs"));
        }
        return end;
    }

    CheckpointFolder checkpoint(long step) throws IOException {
        return new CheckpointCatalog(new DirectoryStore(dir.resolve("run/checkpoints"))).open(step);
    }

    /** What every quickstart says of itself in {@code summary.json}. */
    ObjectNode summary(PrepareReport cleaned, ShardIndex index, Recipe recipe, String sha256) throws IOException {
        RunRecord record = RunRecord.read(dir.resolve("run"));
        ObjectNode summary = JSON.createObjectNode();
        summary.put(
                "documents_in", cleaned.total().documents() + cleaned.total().quarantined());
        summary.put("documents_kept", cleaned.total().kept());
        summary.put("documents_quarantined", cleaned.total().quarantined());
        summary.put("tokens", index.tokens());
        summary.put(
                "parameters", ParameterTable.of(recipe.spec().model().spec()).elements());
        summary.put("steps", recipe.spec().train().steps());
        summary.put("first_loss", record.firstLoss());
        summary.put("last_loss", record.lastLoss());
        summary.put("workers", workers);
        summary.put("weights_sha256", sha256);
        return summary;
    }
}
