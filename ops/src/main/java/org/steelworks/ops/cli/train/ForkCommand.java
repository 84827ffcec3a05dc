package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.core.device.Trust;
import org.steelworks.core.recipe.ForkKeyRule;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.ForkSpec;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.client.ClusterOptions;
import org.steelworks.ops.cli.client.UploadOptions;
import org.steelworks.ops.cli.client.VerifyFollower;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.ReplayProgress;
import org.steelworks.ops.cli.recipe.HubRecipes;
import org.steelworks.ops.cli.recipe.TimeLimitOption;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.ForkRequest;
import org.steelworks.ops.run.history.RunOrigin;
import org.steelworks.ops.run.identity.ContentDigests;
import org.steelworks.ops.run.identity.InputRule;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.ops.run.trust.TrustJson;
import org.steelworks.ops.run.trust.TrustText;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel fork}: a new run that continues another one from any of its steps. */
@Command(
        name = "fork",
        description = {
            "Continue a run from any of its steps as a new run.",
            "The fork keeps the steps up to STEP, with the optimizer state and the data position, and"
                    + " trains from STEP + 1. It may change " + ForkKeyRule.ALLOWED
                    + ". The parent is not changed, and may still be training."
        },
        mixinStandardHelpOptions = true)
public final class ForkCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec;

    @Parameters(
            index = "0",
            paramLabel = "RUN",
            description = "Run folder. If no such folder exists, the ID of a cluster job.")
    private Path parent;

    @Option(
            names = "--at",
            required = true,
            paramLabel = "STEP",
            description = "Last step that is kept; 0 for the start.")
    private long step;

    @Option(names = "--dir", paramLabel = "D", description = "Folder of the new run. Optional for a cluster job.")
    private Path dir;

    @Option(
            names = "--set",
            paramLabel = "a.b=c",
            description =
                    "Change a recipe key, such as train.optimizer.lr=1e-4 or data.train.0.weight=2; may be repeated.")
    private List<String> overrides = new ArrayList<>();

    @Option(
            names = "--skip",
            split = ",",
            paramLabel = "SAMPLE",
            description = "Samples to leave out, as steel blame and steel data show number them.")
    private List<Long> skip = new ArrayList<>();

    @Option(
            names = "--cooldown",
            paramLabel = "N",
            description =
                    "Decay the learning rate linearly to zero over N steps, from its value at STEP, and end there.")
    private Integer cooldown;

    @Option(names = "--resume", description = "Resume the fork in the folder from its newest checkpoint.")
    private boolean resume;

    @Mixin
    private LocalTraining training;

    @Mixin
    private ClusterOptions cluster;

    @Mixin
    private UploadOptions uploads;

    @Mixin
    private TimeLimitOption timeLimit;

    @Override
    public Integer call() throws Exception {
        if (cooldown != null && cooldown < 1) {
            throw new CommandFailure(CommandFailure.USAGE, "--cooldown " + cooldown + ": give 1 or more steps");
        }
        ForkRequest request = new ForkRequest(step, overrides, skip, cooldown == null ? 0 : cooldown);
        // Resuming a fork does not require its parent.
        if (!resume && VerifyFollower.isJob(parent.toString()) && !Files.exists(parent)) {
            return submit(request);
        }
        if (timeLimit.isGiven()) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--time-limit applies only to the fork of a cluster's job, and this fork would train here: give a"
                            + " job's ID, or leave the option out");
        }
        if (dir == null) {
            throw new ParameterException(spec.commandLine(), "Missing required option: '--dir=D'");
        }
        Path folder = dir.toAbsolutePath().normalize();
        Path recipeFile = folder.resolve(RunFolder.RECIPE);
        if (Files.exists(folder.resolve(StepLedgerFile.FILE))) {
            requireResumable(folder, recipeFile);
        } else {
            if (resume) {
                LocalTraining.sayNothingToResume(spec, dir);
            }
            createFork(request.resolvedIn(Path.of("").toAbsolutePath(), Map.of()), folder);
        }
        Recipe recipe = HubRecipes.read(spec, recipeFile, new Overrides(training.overrides(), Map.of()), null);
        return training.run(spec, recipe, recipeFile.toString(), folder);
    }

    private void createFork(ForkRequest request, Path folder) throws IOException {
        Recipe recipe;
        try (RecordedRun run = RecordedRun.open(parent)) {
            recipe = request.recipe(run);
            // Validate overrides such as --workers before the slow replay.
            RunRecipes.reader()
                    .read(
                            recipe.resolvedYaml(),
                            "the fork's recipe",
                            folder,
                            new Overrides(training.overrides(), Map.of()));
            String zeroRateMessage = ZeroLearningRateRule.describeZeroRateSteps(
                    run.prepared(recipe).train(), step);
            if (zeroRateMessage != null) {
                spec.commandLine()
                        .getErr()
                        .println("warning: " + zeroRateMessage
                                + "; set train.schedule.decay_steps or train.schedule.min_lr");
            }
        }
        try (ReplayProgress progress = new ReplayProgress(spec, "replaying")) {
            RunOrigin.prepareLocally(recipe, folder, progress);
        }
    }

    private void requireResumable(Path folder, Path recipeFile) throws IOException {
        ForkSpec fork = RecipeReader.fork(FolderRecipe.recorded(folder), recipeFile.toString(), folder);
        boolean isSameFork = fork != null
                && fork.step() == step
                && !ContentDigests.compare(
                                "RUN",
                                new InputRule.Version(fork.run(), ContentDigests.history(folder.toString(), step)),
                                parent.toAbsolutePath().normalize().toString(),
                                run -> ContentDigests.history(run, step))
                        .isOtherInput();
        if (!isSameFork || !resume) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    folder + " already holds "
                            + (isSameFork ? "this fork: add --resume to continue it, or name" : "another run: name")
                            + " another folder with --dir");
        }
        spec.commandLine().getErr().println("Resuming with the settings in " + recipeFile);
    }

    private int submit(ForkRequest typed) throws IOException, InterruptedException {
        ApiClient client = cluster.client();
        Trust trust = TrustJson.read(client.job(parent.toString()));
        Path here = Path.of("").toAbsolutePath();
        ForkRequest request = typed.resolvedIn(here, uploads.upload(client, typed.localInputs(here)));
        ObjectNode body = JsonNodeFactory.instance.objectNode().put("at", step);
        ArrayNode keys = body.putArray("set");
        request.sets().forEach(keys::add);
        training.overrides().forEach(keys::add);
        request.skip().forEach(body.putArray("skip")::add);
        body.put("cooldown", request.cooldown());
        timeLimit.addTo(body);
        if (dir != null) {
            body.put("dir", dir.toAbsolutePath().normalize().toString());
        }
        String id = client.change(parent.toString(), "fork", body).path("id").asText();
        spec.commandLine().getErr().println("Job " + id + " continues " + parent + " after step " + step);
        TrustText.forkWarning(parent.toString(), step, trust)
                .ifPresent(spec.commandLine().getErr()::println);
        spec.commandLine().getOut().println(id);
        return 0;
    }
}
