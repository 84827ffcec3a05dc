package org.steelworks.core.recipe;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubUse;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.core.spec.PrepareSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.VerificationSpec;

/**
 * A recipe as read: the run it asks for, and every setting with its origin.
 *
 * @param spec the run
 * @param settings all keys of its kind, in the order of a recipe, paths absolute
 * @param stages of a pipeline, in their order; empty for other kinds. All but the first begin
 *     with the model of the stage before: their runs have no such model yet, and their texts name none
 */
public record Recipe(RunSpec spec, List<Setting> settings, List<Recipe> stages) {
    private static final Pattern LINE = Pattern.compile("(?m)^(?=.)");

    public Recipe {
        settings = List.copyOf(settings);
        stages = List.copyOf(stages);
    }

    /** Returns the spec of a training recipe. This and the next three accessors refuse a recipe of another kind. */
    public RunSpec.Training training() {
        return specAs(RunSpec.Training.class, "pretrain, sft, dpo or grpo");
    }

    public PrepareSpec prepare() {
        return specAs(RunSpec.Prepare.class, "prepare").settings();
    }

    public EvaluationSpec evaluation() {
        return specAs(RunSpec.Evaluation.class, "eval").settings();
    }

    public VerificationSpec verification() {
        return specAs(RunSpec.Verification.class, "verify").settings();
    }

    private <T extends RunSpec> T specAs(Class<T> type, String kinds) {
        if (!type.isInstance(spec)) {
            throw new IllegalArgumentException(
                    place("kind") + ": the recipe is of kind " + spec.kind().key() + "; give one of kind " + kinds);
        }
        return type.cast(spec);
    }

    /** The hub models that it and its stages name, pinned. Its {@link #spec} has their folders in the cache. */
    public List<HubUse> hubModels() {
        return Stream.concat(
                        settings.stream().map(Setting::hub).filter(Objects::nonNull),
                        stages.stream().flatMap(stage -> stage.hubModels().stream()))
                .toList();
    }

    /** The text of {@code recipe.resolved.yaml}: the keys written out; reading it gives the same run. */
    public String resolvedYaml() {
        return yaml(false, false);
    }

    /** The same with the origin of every value behind it, as {@code config print} shows it. */
    public String withOrigins() {
        return yaml(true, true);
    }

    /** The lines of {@link #resolvedYaml}, each with its origin. Unlike {@link #withOrigins}, it has no further keys. */
    public String resolvedWithOrigins() {
        return yaml(true, false);
    }

    /** Where a key was given, as an error names it. */
    public String place(String key) {
        return settings.stream()
                .filter(setting -> setting.key().equals(key))
                .map(Setting::origin)
                .map(origin -> origin.detail().isEmpty() ? origin.toString() : origin.detail())
                .findFirst()
                .orElse("recipe");
    }

    private String yaml(boolean origins, boolean allKeys) {
        StringBuilder out = new StringBuilder();
        String[] open = {};
        for (Setting setting : settings) {
            if (!allKeys
                    && setting.origin().kind() == Origin.Kind.BUILT_IN
                    && !RecipeKeys.alwaysWritten(setting.key())) {
                continue;
            }
            String[] parts = setting.key().split("\\.");
            int shared = 0;
            while (shared < open.length && shared < parts.length - 1 && open[shared].equals(parts[shared])) {
                shared++;
            }
            for (int depth = shared; depth < parts.length - 1; depth++) {
                out.append("  ".repeat(depth)).append(parts[depth]).append(":\n");
            }
            out.append("  ".repeat(parts.length - 1)).append(parts[parts.length - 1]);
            out.append(": ").append(setting.text());
            if (origins) {
                out.append("  # ").append(setting.origin());
            }
            out.append('\n');
            open = java.util.Arrays.copyOf(parts, parts.length - 1);
        }
        if (!stages.isEmpty()) {
            out.append(RecipeKeys.STAGES).append(":\n");
            stages.forEach(stage -> out.append("  - ")
                    .append(LINE.matcher(stage.yaml(origins, allKeys))
                            .replaceAll("    ")
                            .substring("    ".length())));
        }
        return out.toString();
    }
}
