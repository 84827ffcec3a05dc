package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.ops.run.identity.ContentDigests;
import org.steelworks.ops.run.identity.InputRule.Finding;
import org.steelworks.ops.run.identity.InputRule.Version;
import org.steelworks.ops.run.identity.ResumeChanges;
import org.steelworks.ops.run.recipe.RunRecipes;

/**
 * A request that resumes an output folder. It may name the inputs by other paths, and may change the settings that any
 * resume may change. Blocks on disk I/O.
 *
 * @param planned the request that the folder was planned for
 */
record ResumedRequest(Request request, Request planned, OutputFolder folder) {

    /** @throws IllegalArgumentException if the folder was planned with other options */
    static ResumedRequest of(Request request, OutputFolder folder) throws IOException {
        RequestPaths own = RequestPaths.of(request, folder.dir());
        // A folder without stored paths can be resumed only with the same ones.
        List<RequestPaths> candidates = folder.storedPaths()
                .map(List::of)
                .orElseGet(() -> List.of(own, own.withSettings(fixedSettings(request))));
        for (RequestPaths candidate : candidates) {
            Request planned = candidate.applyTo(request);
            if (folder.matchesRequest(planned)
                    && changedOptions(planned, request).isEmpty()) {
                return new ResumedRequest(request, planned, folder);
            }
        }
        List<String> changed = changedOptions(candidates.get(0).applyTo(request), request);
        throw new IllegalArgumentException(folder.dir() + " was started with another model, other data or other options"
                + (changed.isEmpty() ? "" : " (" + String.join("; ", changed) + ")")
                + ": repeat that command with --resume, or name another folder with --out. steel fork continues its run"
                + " with another learning rate or length");
    }

    private static List<String> changedOptions(Request planned, Request request) {
        Map<String, Object> recorded = fixedOptions(planned);
        Map<String, Object> current = fixedOptions(request);
        if (!withoutFiles(planned.reward()).equals(withoutFiles(request.reward()))) {
            recorded.put("--reward", planned.reward());
            current.put("--reward", request.reward());
        }
        return ResumeChanges.ofSettings(recorded, current);
    }

    /** What a resume must repeat of the options that {@link RequestPaths} stores, apart from the reward. */
    private static Map<String, Object> fixedOptions(Request request) {
        return new TreeMap<>(Map.of(
                "--teacher", request.hasTeacher() ? "set" : "not set",
                "the number of --data paths", request.data().size(),
                "the number of --validation paths", request.validation().size(),
                "--set", fixedSettings(request)));
    }

    private static List<String> fixedSettings(Request request) {
        return request.settings().stream()
                .filter(setting -> !FixedRecipeKeys.mayChange(setting.split("=", 2)[0].strip()))
                .toList();
    }

    /** The run compares the files of a reward program itself. */
    private static List<String> withoutFiles(List<String> command) {
        return command.stream().map(word -> word.startsWith("/") ? "/" : word).toList();
    }

    /** The settings that the planned request did not have. */
    List<String> changedSettings() {
        return request.settings().stream()
                .filter(setting -> !planned.settings().contains(setting))
                .toList();
    }

    /**
     * Compares the models and the data with those of the plan, and returns the warnings.
     *
     * @throws IllegalArgumentException if the request names another input
     */
    List<String> checkInputs() throws IOException {
        ContentDigests digests = new ContentDigests();
        ResumeChanges changes = new ResumeChanges();
        compareModel(digests).ifPresent(changes::add);
        compareTeacher(digests).ifPresent(changes::add);
        List<Path> plannedInputs = planned.inputs().toList();
        List<Path> inputs = request.inputs().toList();
        for (int i = 0; i < inputs.size(); i++) {
            changes.compare(
                    i < request.data().size() ? "--data" : "--validation",
                    new Version(plannedInputs.get(i).toString(), folder.storedDigest(i)),
                    inputs.get(i).toString(),
                    digests::dataFiles);
        }
        List<Finding> tolerated = changes.refuseOtherInputs(others -> folder.dir() + " was started with other inputs: "
                + others + ". Resume with those inputs, or name another folder with --out");
        return tolerated.stream()
                .map(finding -> finding.describe()
                        + ". The run keeps its own copy. To train on this one, name another folder with --out")
                .toList();
    }

    /** An unfinished run reports an edit of its {@code model.init} itself. */
    private Optional<Finding> compareModel(ContentDigests digests) {
        boolean inPlace = request.model().equals(planned.model());
        if (inPlace && !Files.exists(folder.initialModel()) && !Files.exists(folder.model())) {
            return Optional.empty();
        }
        Optional<String> original = Stream.of(
                        folder.initialModel(), folder.run().resolve(RunInputCopies.INITIAL_MODEL_FOLDER))
                .flatMap(copy -> digests.weights(copy.toString()).stream())
                .findFirst();
        return Optional.of(ContentDigests.compare(
                "the model", new Version(planned.model(), original), request.model(), digests::weights));
    }

    /** The run reports an edit of a teacher that has not moved. */
    private Optional<Finding> compareTeacher(ContentDigests digests) {
        if (request.teacher().equals(planned.teacher())) {
            return Optional.empty();
        }
        Optional<String> original = RunInputCopies.teacherWeights(RunInputCopies.teacherFolder(folder.run(), 1))
                .flatMap(copy -> digests.weights(copy.toString()));
        return Optional.of(ContentDigests.compare(
                "--teacher", new Version(planned.teacher(), original), request.teacher(), digests::weights));
    }

    /** Returns the overrides that give the folder's recipe the paths and settings of this request. */
    List<String> overrides() throws IOException {
        List<String> overrides = new ArrayList<>(changedSettings());
        if (!request.reward().equals(planned.reward())) {
            overrides.add(FixedRecipeKeys.REWARD_COMMAND + "=" + JSON.valueToTree(request.reward()));
        }
        if (!request.teacher().equals(planned.teacher()) && request.teacher().startsWith("/")) {
            overrides.add(FixedRecipeKeys.TEACHER + "=" + TextNode.valueOf(request.teacher()));
        }
        if (!request.model().equals(planned.model()) && request.model().startsWith("/")) {
            RunRecipes.reader()
                    .fixedKeys(
                            Files.readString(folder.recipe()), folder.recipe().toString(), folder.dir())
                    .inputs()
                    .forEach((key, location) -> {
                        if (!key.equals(FixedRecipeKeys.TEACHER)
                                && (location.equals(planned.model())
                                        || location.equals(planned.model() + "/config.json"))) {
                            String moved = request.model()
                                    + location.substring(planned.model().length());
                            overrides.add(key + "=" + TextNode.valueOf(moved));
                        }
                    });
        }
        return overrides;
    }
}
