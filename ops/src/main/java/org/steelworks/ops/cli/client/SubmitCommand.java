package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubDataUse;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.recipe.MixtureWeightDefault;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.TemplateDefault;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.recipe.HubRecipes;
import org.steelworks.ops.cli.recipe.RecipeEpochs;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.cli.recipe.RecipeWarnings;
import org.steelworks.ops.cli.recipe.TimeLimitOption;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel submit}: resolves a recipe locally and submits it to a cluster as a job. */
@Command(
        name = "submit",
        description = {
            "Submit a recipe to a cluster and print the job's id.",
            "Local files and folders that the job cannot read in place are uploaded first."
        },
        mixinStandardHelpOptions = true)
public final class SubmitCommand implements Callable<Integer> {
    private static final Pattern LOCATION_PATTERN = Pattern.compile("(?m)^recipe:([0-9]{1,6})");
    private static final String ORIGIN_SEPARATOR = "  # ";

    @Spec
    private CommandSpec spec;

    @Mixin
    private RecipeOptions recipe;

    @Mixin
    private ClusterOptions cluster;

    @Mixin
    private UploadOptions uploads;

    @Option(
            names = "--key",
            paramLabel = "K",
            description = "Idempotency key: submitting again with the same key returns the same job.")
    private String key;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Run folder (default: a new folder inside the cluster's folder).")
    private Path dir;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "Name of the job (default: the name of the recipe file).")
    private String name;

    @Option(
            names = "--priority",
            paramLabel = "P",
            description = "Jobs with a higher priority start first (default: ${DEFAULT-VALUE}).")
    private int priority;

    @Mixin
    private TimeLimitOption timeLimit;

    @Option(names = "--follow", description = "Print the job's log to standard error until the job ends.")
    private boolean follow;

    @Option(
            names = "--sweep",
            paramLabel = "KEY=A,B",
            description =
                    "Submit one job for each value; may be repeated for a grid of at most " + SweepGrid.MAX_POINTS
                            + " points. The jobs form the group --name, and get numbered folders inside --dir. --follow then works like steel wait.")
    private List<String> sweep = new ArrayList<>();

    @Option(
            names = "--halving",
            paramLabel = "N",
            description =
                    "With --sweep: in each of a few rounds, keep the best 1/N of the settings by their validation, and stop the others. Seeds of one setting are judged together.")
    private Integer halving;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!sweep.isEmpty()) {
            return submitSweep();
        }
        if (halving != null) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--halving compares the points of a sweep: add --sweep KEY=A,B");
        }
        Recipe resolved = dir == null ? recipe.read() : RecipeOptions.forResume(recipe.read(dir), dir);
        HubRecipes.warnIfNotOnHub(spec, resolved);
        for (HubDataUse use : RecipeReader.hubData(resolved.resolvedYaml(), dir)) {
            DataArguments.describe(spec, use);
        }
        ApiClient client = cluster.client();
        Map<String, String> uploaded = uploads.upload(client, RecipeInputs.of(uploads.requireFit(resolved, dir)));
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put("name", name != null ? name : stem(recipe.file()));
        body.put("priority", priority);
        timeLimit.addTo(body);
        if (dir != null) {
            body.put("dir", dir.toAbsolutePath().normalize().toString());
        }
        JsonNode job = submitWithFallbacks(client, body, resolved, uploaded);
        notes(job).forEach(spec.commandLine().getErr()::println);
        String id = job.path("id").asText();
        spec.commandLine().getOut().println(id);
        spec.commandLine().getOut().flush();
        RecipeWarnings.print(resolved, id, status(client), spec.commandLine().getErr());
        // Only a newly created job has an examples report. A reused idempotency key may refer to a job that has the
        // legacy default mixture weights.
        if (key == null
                || job.has("examples")
                || MixtureWeightDefault.withLegacyDefaults(resolved).equals(resolved)) {
            RecipeEpochs.ofJob(resolved).forEach(spec.commandLine().getErr()::println);
        }
        return follow ? follow(client, id) : 0;
    }

    private int submitSweep() throws IOException, InterruptedException {
        List<Sweep.Point> points =
                Sweep.points(sweep, overrides -> uploads.requireFit(recipe.readWith(overrides), null));
        HalvingPlan plan = halving == null ? null : HalvingPlan.of(halving, points);
        ApiClient client = cluster.client();
        List<String> ids = new Sweep(
                        spec,
                        name != null ? name : stem(recipe.file()),
                        priority,
                        timeLimit,
                        key != null ? key : UUID.randomUUID().toString(),
                        dir,
                        plan)
                .submit(client, uploads, points);
        return follow ? WaitCommand.await(client, ids, spec.commandLine().getErr()) : 0;
    }

    /** Returns what the cluster said about a new job's files. */
    static List<String> notes(JsonNode job) {
        List<String> notes = new ArrayList<>();
        String reason = job.path("reason").asText();
        if (job.path("state").asText().equals("queued")
                && !reason.equals(ReasonCode.JOB_STARTS.of().english())) {
            notes.add("queued: " + reason);
        }
        job.path("unchecked").forEach(unchecked -> notes.add("not checked: " + unchecked.asText()));
        for (JsonNode examples : job.path("examples")) {
            String stage = examples.has("stage") ? "stage " + examples.path("stage") + ": " : "";
            examples.path("lines").forEach(line -> notes.add(stage + line.asText()));
        }
        return notes;
    }

    /**
     * Returns the cluster's status, or an empty object on failure. The job is already submitted, so the command must
     * not fail.
     */
    private static JsonNode status(ApiClient client) {
        try {
            return client.status();
        } catch (CommandFailure e) {
            return JsonNodeFactory.instance.objectNode();
        }
    }

    /**
     * Submits the recipe. If the idempotency key was already used for a different recipe, retries with the forms that
     * older clients sent: without uploads, and with the legacy defaults of mixture weights, template and ignored id.
     * These retries can only match the existing job, never create one.
     */
    private JsonNode submitWithFallbacks(
            ApiClient client, ObjectNode body, Recipe resolved, Map<String, String> uploaded) {
        Recipe remapped = RecipeInputs.remapPaths(resolved, uploaded);
        Recipe withLegacyWeights = MixtureWeightDefault.withLegacyDefaults(resolved);
        List<Recipe> variants = List.of(
                remapped,
                resolved,
                RecipeInputs.remapPaths(withLegacyWeights, uploaded),
                withLegacyWeights,
                TemplateDefault.applyLegacyDefault(withLegacyWeights));
        CommandFailure firstFailure = null;
        for (String yaml : variants.stream()
                .flatMap(variant -> Stream.of(variant, AutoKeys.withLegacyDefaults(variant)))
                .map(Recipe::resolvedYaml)
                .distinct()
                .toList()) {
            try {
                return client.submit(body.put("recipe", yaml), key);
            } catch (CommandFailure failure) {
                firstFailure = firstFailure == null ? failure : firstFailure;
                if (!failure.getMessage().contains("[" + JobAnswer.Cause.KEY_REUSED.errorCode() + "]")) {
                    throw new CommandFailure(
                            failure.exitCode(), withSourceLocations(failure.getMessage(), remapped), failure);
                }
            }
        }
        throw firstFailure;
    }

    /**
     * Maps line numbers in the server's message from the resolved recipe, which the user has not seen, to the user's
     * file.
     */
    static String withSourceLocations(String message, Recipe resolved) {
        String[] lines = resolved.resolvedYamlWithOrigins().split("\n");
        return LOCATION_PATTERN.matcher(message).replaceAll(match -> {
            int line = Integer.parseInt(match.group(1)) - 1;
            int origin = line < lines.length ? lines[line].lastIndexOf(ORIGIN_SEPARATOR) : -1;
            return Matcher.quoteReplacement(
                    origin < 0
                            ? match.group()
                            : lines[line]
                                    .substring(origin + ORIGIN_SEPARATOR.length())
                                    .replaceFirst("^file ", ""));
        });
    }

    private static String stem(Path file) {
        String fileName = file.getFileName().toString();
        int dot = fileName.lastIndexOf('.');
        return dot > 0 ? fileName.substring(0, dot) : fileName;
    }

    private int follow(ApiClient client, String id) throws InterruptedException {
        JsonNode finalStatus = new LogFollower(
                        client,
                        id,
                        spec.commandLine().getErr(),
                        spec.commandLine().getErr())
                .follow();
        String state = finalStatus.path("state").asText();
        if (state.equals("failed")) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "job " + id + " failed at " + position(finalStatus) + ": "
                            + finalStatus.path("reason").asText());
        }
        spec.commandLine()
                .getErr()
                .println("Job " + id + " " + state + " at " + position(finalStatus) + ", files in "
                        + finalStatus.path("dir").asText());
        if (finalStatus.path("reason_code").asText().equals(ReasonCode.TIME_LIMIT.key())) {
            spec.commandLine()
                    .getErr()
                    .println("warning: " + finalStatus.path("reason").asText());
        }
        JobWarnings.printEvents(client, finalStatus, spec.commandLine().getErr());
        JobWarnings.print(client, finalStatus, spec.commandLine().getErr());
        return 0;
    }

    private static String position(JsonNode job) {
        return RunKind.ofJob(job.path("kind").asText()).progressUnit() + " "
                + job.path("step").asLong();
    }
}
