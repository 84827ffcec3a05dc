package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.Setting;
import org.steelworks.core.recipe.TrackKeys;
import org.steelworks.ops.cli.console.StatusLine;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.transfer.track.RunTrackers;
import org.steelworks.ops.transfer.track.TrackedRun;
import org.steelworks.ops.transfer.track.TrackedState;

/** Shows the tracker's messages while a local run trains, and sends the final state before the node is closed. */
final class ConsoleTracker implements AutoCloseable {
    /** A server that is down must not hold up the export or the next stage. {@code steel track} has no limit. */
    private static final Duration FINAL_WAIT = Duration.ofSeconds(10);

    private final RunTrackers trackers;
    private final Recipe recipe;
    private final Path folder;
    private final StatusLine status;
    private TrackedState state;

    ConsoleTracker(RunTrackers trackers, Recipe recipe, Path folder, StatusLine status) {
        this.trackers = trackers;
        this.recipe = recipe;
        this.folder = folder;
        this.status = status;
        trackers.reportTo(status::println);
    }

    void ended(JobView job) {
        state = TrackedState.of(job);
    }

    @Override
    public void close() throws IOException {
        Map<String, String> values = Setting.yamlValuesByKey(recipe.settings());
        String recorded = values.get(TrackKeys.MLFLOW).equals("null") ? "" : FolderRecipe.recorded(folder);
        if (recorded.isEmpty()) {
            return;
        }
        // The folder has the corrected step count, and the command has the server.
        values.keySet().retainAll(Set.of(TrackKeys.MLFLOW, TrackKeys.EXPERIMENT));
        RecipeReader.yamlValuesByKey(recorded, RunFolder.RECIPE, folder).forEach(values::putIfAbsent);
        TrackedRun run = TrackedRun.of(
                folder, folder.getFileName().toString(), values, state != null ? state : TrackedState.read(folder));
        try {
            if (trackers.finish(run, FINAL_WAIT)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        status.println("warning: MLflow lacks the end of this run. Send it later with: steel track " + folder);
    }
}
