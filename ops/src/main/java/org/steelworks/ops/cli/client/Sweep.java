package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.recipe.RecipeWarnings;
import org.steelworks.ops.cli.recipe.TimeLimitOption;
import org.steelworks.ops.run.history.RecipeColumns;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Submits a grid of recipes as one group. No job is created before this machine and the cluster have accepted every point.
 *
 * @param key makes the submissions idempotent, so that the same command completes an interrupted sweep
 * @param dir the parent of the jobs' folders, or null
 * @param halving null if every point runs to its end
 */
record Sweep(
        CommandSpec command,
        String name,
        int priority,
        TimeLimitOption timeLimit,
        String key,
        Path dir,
        HalvingPlan halving) {
    private static final int MAX_NAME_LENGTH = 200;

    /** Two runs cannot share these places. */
    private static final Pattern OUTPUT_KEY = Pattern.compile("(.*\\.)?(checkpoint\\.(dir|mirror)|prepare\\.out)");

    record Point(String label, Recipe recipe) {}

    /** @param read reads and checks the recipe with more overrides */
    static List<Point> points(List<String> options, Function<List<String>, Recipe> read) {
        List<Point> points = new ArrayList<>();
        Map<String, String> labelByRecipe = new HashMap<>();
        Set<String> outputs = new HashSet<>();
        for (List<String> overrides : SweepGrid.points(options)) {
            String label = String.join(" ", overrides);
            Recipe recipe;
            try {
                recipe = read.apply(overrides);
            } catch (RecipeException e) {
                throw refusal(CommandFailure.USAGE, label, e.getMessage());
            }
            String twin = labelByRecipe.put(recipe.resolvedYaml(), label);
            if (twin != null) {
                throw refusal(
                        CommandFailure.USAGE, label, "it has the same recipe as " + twin + "; give each value once");
            }
            RecipeColumns.valuesOf(recipe.resolvedYaml()).forEach((recipeKey, value) -> {
                if (OUTPUT_KEY.matcher(recipeKey).matches() && !value.equals("null") && !outputs.add(value)) {
                    throw refusal(
                            CommandFailure.USAGE,
                            label,
                            "another point also writes to " + value + "; remove " + recipeKey + " from the recipe");
                }
            });
            points.add(new Point(label, recipe));
        }
        return points;
    }

    private static CommandFailure refusal(int exitCode, String label, String problem) {
        return new CommandFailure(
                exitCode, "nothing was submitted, because the point " + label + " is refused: " + problem);
    }

    /** Prints and returns the jobs' IDs. */
    List<String> submit(ApiClient client, UploadOptions uploads, List<Point> points)
            throws IOException, InterruptedException {
        Map<String, String> uploaded = uploads.upload(
                client,
                points.stream()
                        .flatMap(point -> RecipeInputs.of(point.recipe()).stream())
                        .toList());
        List<ObjectNode> bodies = new ArrayList<>();
        for (Point point : points) {
            int index = bodies.size();
            Recipe remapped = RecipeInputs.remapPaths(point.recipe(), uploaded);
            bodies.add(body(index, point.label(), remapped));
            try {
                client.trySubmit(bodies.get(index), key + "/" + index, points.size() - index);
            } catch (CommandFailure e) {
                throw refusal(e.exitCode(), point.label(), SubmitCommand.withSourceLocations(e.getMessage(), remapped));
            }
        }
        OutageRetry outage = new OutageRetry(command.commandLine().getErr(), "then the sweep continues");
        Set<String> notes = new LinkedHashSet<>();
        List<String> ids = new ArrayList<>();
        for (ObjectNode body : bodies) {
            try {
                JsonNode job = outage.call(() -> client.submit(body, key + "/" + ids.size()));
                notes.addAll(SubmitCommand.notes(job));
                ids.add(job.path("id").asText());
                command.commandLine().getOut().println(job.path("id").asText());
                command.commandLine().getOut().flush();
            } catch (CommandFailure e) {
                throw new CommandFailure(
                        e.exitCode(),
                        "only " + ids.size() + " of " + points.size() + " jobs were submitted: " + e.getMessage()
                                + ". To submit the others, repeat the command with --key " + key,
                        e);
            }
        }
        points.forEach(point -> notes.addAll(warnings(point.recipe())));
        if (points.stream().anyMatch(point -> lacksValidation(point.recipe()))) {
            notes.add("warning: without validation, runs are ranked by their last training batch, which is noisy;"
                    + " set data.validation, and keep train.validate_every above 0");
        }
        if (halving != null) {
            notes.add(halving.describe());
        }
        notes.add("steel jobs --group lists each job's values and results. The group is named: " + name);
        notes.forEach(command.commandLine().getErr()::println);
        return ids;
    }

    private static boolean lacksValidation(Recipe recipe) {
        return recipe.spec().kind().trains() && !recipe.training().validates();
    }

    private static List<String> warnings(Recipe recipe) {
        StringWriter text = new StringWriter();
        RecipeWarnings.print(recipe, "", JsonNodeFactory.instance.objectNode(), new PrintWriter(text));
        return text.toString().lines().toList();
    }

    private ObjectNode body(int index, String label, Recipe recipe) {
        String jobName = name + " " + label;
        ObjectNode body = JsonNodeFactory.instance
                .objectNode()
                .put("recipe", recipe.resolvedYaml())
                .put("name", jobName.length() > MAX_NAME_LENGTH ? name : jobName)
                .put("group", name)
                .put("priority", priority);
        timeLimit.addTo(body);
        if (halving != null) {
            body.set("halving", Mappers.JSON.valueToTree(halving.point(key, index)));
        }
        return dir == null
                ? body
                : body.put(
                        "dir",
                        dir.toAbsolutePath()
                                .normalize()
                                .resolve(Integer.toString(index + 1))
                                .toString());
    }
}
