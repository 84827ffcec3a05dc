package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.StatusLine;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.transfer.mirror.Mirror;
import org.steelworks.ops.transfer.mirror.MirrorConflict;
import org.steelworks.ops.transfer.mirror.MirrorProbe;
import org.steelworks.ops.transfer.mirror.MirrorRestore;
import org.steelworks.ops.transfer.mirror.MirrorResume;
import org.steelworks.ops.transfer.mirror.MirrorWriter;
import org.steelworks.ops.workflow.text.FittedLine;
import picocli.CommandLine.Model.CommandSpec;

/** Restores and updates the S3 mirror of a run that is not training, with console output. */
record ConsoleMirror(CommandSpec command) {
    /** Matches {@code checkpoint.dir}, which is the first key of its section in a resolved recipe. */
    private static final Pattern CHECKPOINT_DIR = Pattern.compile("(?m)^(checkpoint:\n  dir: ).*");

    /**
     * With {@code resume}, restores a run or a pipeline's stages into a new folder. Otherwise checks that their mirrors
     * are unused. Runs before the recipe is resolved, because its model and parent may exist only in the mirror.
     */
    void beforeTraining(Path recipe, List<String> overrides, Path folder, boolean resume) throws IOException {
        Map<Path, CheckpointSpec> runs =
                RecipeReader.checkpoints(recipe, new Overrides(overrides, System.getenv()), folder);
        if (!resume && runs.keySet().stream().anyMatch(RunInputCopies::hasStarted)) {
            return;
        }
        for (Path run : restoreOrder(runs.keySet())) {
            Optional<Mirror> mirror = Mirror.of(run, runs.get(run));
            if (mirror.isPresent()) {
                prepare(mirror.get(), resume);
            }
        }
    }

    /**
     * Returns the stages to restore: those before the first locally started stage, in reverse order. Rerunning the
     * command therefore completes an interrupted restore.
     */
    static List<Path> restoreOrder(Collection<Path> stages) {
        List<Path> order = new ArrayList<>(stages.stream()
                .takeWhile(stage -> !RunInputCopies.hasStarted(stage))
                .toList());
        Collections.reverse(order);
        return order;
    }

    private void prepare(Mirror mirror, boolean resume) throws IOException {
        try (MirrorRestore restore = new MirrorRestore(mirror, S3Settings.ofEnvironment());
                StatusLine status = Invocation.of(command).status()) {
            if (resume) {
                restore.requireIdle(progress -> status.println(progress.english()));
                status.println(restore.restore(false, progress -> show(status, progress))
                        .map(Reason::english)
                        .orElse("warning: " + mirror.url()
                                + " holds no complete checkpoint, so the run starts from its beginning"));
            } else {
                restore.requireUnused();
            }
        }
    }

    /** Probes the mirror of a new run, or restores what the folder of a started run has lost. */
    void beforeRun(RunSpec.Training run, Path folder) throws IOException {
        Optional<Mirror> mirror = Mirror.of(folder, run.checkpoint());
        if (mirror.isEmpty()) {
            return;
        }
        if (!RunInputCopies.hasStarted(folder)) {
            MirrorProbe.of(mirror.get(), run.model().spec()).run(S3Settings.ofEnvironment());
            return;
        }
        try (StatusLine status = Invocation.of(command).status()) {
            Reason restored = new MirrorResume(mirror.get(), S3Settings::ofEnvironment)
                    .repair(run.train().steps(), progress -> show(status, progress));
            if (!restored.isEmpty()) {
                status.println(restored.english());
            }
        }
    }

    private static void show(StatusLine status, Reason progress) {
        status.show(() -> new FittedLine().add(progress.english()));
    }

    /** Downloads a run with its checkpoints into one folder. */
    void restore(S3Url url, Path dir, boolean allCheckpoints) throws IOException {
        Mirror mirror = new Mirror(url, dir, dir.resolve(CheckpointLocation.FOLDER));
        try (MirrorRestore restore = new MirrorRestore(mirror, S3Settings.ofEnvironment());
                StatusLine status = Invocation.of(command).status()) {
            Optional<Reason> restored = restore.restore(allCheckpoints, new MirrorRestore.Listener() {
                @Override
                public void progress(Reason progress) {
                    show(status, progress);
                }

                @Override
                public void checkRecipe(Path staged) throws IOException {
                    String recorded = FolderRecipe.recorded(staged);
                    String recipeBody = recorded.substring(recorded.indexOf('\n') + 1);
                    FolderRecipe.replace(
                            staged, CHECKPOINT_DIR.matcher(recipeBody).replaceFirst("$1null"));
                }
            });
            status.println(restored.orElseThrow(
                            () -> new CommandFailure(
                                    CommandFailure.NOT_FOUND,
                                    url
                                            + " holds no complete checkpoint: give the checkpoint.mirror of a run that has saved one"))
                    .english());
        }
    }

    /**
     * Uploads whatever the mirror is missing from the run in {@code dir}.
     *
     * @param url overrides the mirror in the run's recipe, unless it is null
     */
    void sync(Path dir, String url) throws IOException {
        Path recipe = dir.resolve(RunFolder.RECIPE);
        List<String> overrides = url == null
                ? List.of()
                : List.of(
                        "checkpoint.mirror=" + TextNode.valueOf(S3Url.parse(url).toString()));
        CheckpointSpec spec = Files.isRegularFile(recipe)
                ? RecipeReader.checkpoints(recipe, new Overrides(overrides, Map.of()), dir)
                        .get(dir)
                : null;
        if (spec == null) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND, dir + " holds no run: name the folder of a training run");
        }
        Mirror mirror = Mirror.of(dir, spec)
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE, "the run in " + dir + " has no checkpoint.mirror: name one with --to"));
        if (FolderLock.isLocked(dir)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "the run in " + dir + " is active, and updates its own mirror: wait for its end, or stop it first");
        }
        PrintWriter err = command.commandLine().getErr();
        try (FolderLock lock = FolderLock.acquireUnfenced(dir);
                MirrorWriter writer = new MirrorWriter(mirror, spec, S3Settings.ofEnvironment(), "", 0)) {
            writer.onSetAside(reason -> err.println("  " + reason.english()));
            long newestStep = writer.sync(step -> err.println("  step " + step + " is mirrored"));
            writer.release();
            err.println(
                    newestStep == 0
                            ? dir + " has no checkpoint to mirror"
                            : "The mirror " + mirror.url() + " is up to date at step " + newestStep);
        }
    }

    /**
     * Updates the mirror of a finished job, which is not restarted and so cannot do this itself. Failures other than a
     * conflict only print a warning, so that later stages still run.
     */
    void syncFinished(Path dir, String url) throws MirrorConflict {
        try {
            sync(dir, url);
        } catch (MirrorConflict e) {
            throw e;
        } catch (IOException e) {
            command.commandLine()
                    .getErr()
                    .println("warning: "
                            + ReasonCode.MIRROR_LEFT_BEHIND
                                    .of(url, e.getMessage(), dir + " --to " + url)
                                    .english());
        }
    }
}
