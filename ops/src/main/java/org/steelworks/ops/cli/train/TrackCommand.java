package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.TrackKeys;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.StatusLine;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.transfer.track.MlflowSync;
import org.steelworks.ops.transfer.track.RunTrackers;
import org.steelworks.ops.transfer.track.TrackedRun;
import org.steelworks.ops.transfer.track.TrackedState;
import org.steelworks.ops.workflow.text.FittedLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel track}: sends a run folder to MLflow. */
@Command(
        name = "track",
        description = "Send a run's recipe, metrics and state to MLflow. Only what the server lacks is sent.",
        mixinStandardHelpOptions = true)
public final class TrackCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "RUN", description = "The run folder.")
    private Path folder;

    @Option(names = "--mlflow", paramLabel = "URL", description = "The server (default: the run's track.mlflow).")
    private String url;

    @Option(
            names = "--experiment",
            paramLabel = "NAME",
            description = "The experiment (default: the run's track.experiment).")
    private String experiment;

    @Override
    public Integer call() throws IOException {
        Path dir = folder.toAbsolutePath().normalize();
        Map<String, String> values = settings(dir);
        TrackedRun run = TrackedRun.of(
                dir,
                String.valueOf(dir.getFileName()),
                values,
                FolderLock.isLocked(dir) ? TrackedState.RUNNING : TrackedState.read(dir));
        if (run.url() == null) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "the run in " + dir + " has no track.mlflow: name a server with --mlflow");
        }
        String page;
        try (StatusLine status = Invocation.of(spec).status()) {
            page = new MlflowSync(System.getenv())
                    .update(run, step -> status.show(() -> new FittedLine().add("sent step " + step)))
                    .orElseThrow(() -> noRun(dir));
        } catch (HttpFailure e) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "MLflow is not up to date: " + e.getMessage() + ". Repeat the command to send the rest");
        }
        if (url == null && experiment == null && run.state().ended()) {
            Files.deleteIfExists(dir.resolve(RunTrackers.PENDING));
        }
        spec.commandLine().getOut().println(page);
        return 0;
    }

    private Map<String, String> settings(Path dir) throws IOException {
        if (FolderRecipe.digest(dir) == null) {
            throw noRun(dir);
        }
        Map<String, String> values =
                new HashMap<>(RecipeReader.yamlValuesByKey(FolderRecipe.recorded(dir), RunFolder.RECIPE, dir));
        if (experiment != null) {
            values.put(TrackKeys.EXPERIMENT, TextNode.valueOf(experiment).toString());
        }
        if (url != null) {
            try {
                values.put(TrackKeys.MLFLOW, TrackKeys.serverUrl(url));
            } catch (IllegalArgumentException e) {
                throw new CommandFailure(
                        CommandFailure.USAGE, "--mlflow " + e.getMessage() + ": write http(s)://HOST:PORT");
            }
        }
        return values;
    }

    private static CommandFailure noRun(Path dir) {
        return new CommandFailure(
                CommandFailure.NOT_FOUND,
                dir + " has no recipe or no events of a training run: name the folder of a run that has started");
    }
}
