package org.steelworks.core.recipe;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.recipe.yaml.Origin;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.core.spec.PrepareSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.VerificationSpec;

/**
 * A parsed recipe: the run that it specifies, and every setting with its origin.
 *
 * @param settings all keys of the run kind, in declaration order, with absolute paths
 * @param stages a pipeline's stages in order, or empty for other kinds. Later stages start from the previous stage's
 *     model, so neither their specs nor their settings name a starting model
 */
public record Recipe(RunSpec spec, List<Setting> settings, List<Recipe> stages) {
    private static final Pattern LINE_START = Pattern.compile("(?m)^(?=.)");

    public Recipe {
        settings = List.copyOf(settings);
        stages = List.copyOf(stages);
    }

    /**
     * Returns the spec of a training recipe. This and the next three accessors throw if the recipe is of another kind.
     */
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

    private <T extends RunSpec> T specAs(Class<T> type, String expectedKinds) {
        if (!type.isInstance(spec)) {
            throw new IllegalArgumentException(location("kind") + ": the recipe is of kind "
                    + spec.kind().key() + "; give one of kind " + expectedKinds);
        }
        return type.cast(spec);
    }

    /**
     * Returns the pinned hub models of the recipe and its stages. {@link #spec} refers to their folders in the cache.
     */
    public List<HubReference> hubModels() {
        return Stream.concat(
                        settings.stream().map(Setting::hub).filter(Objects::nonNull),
                        stages.stream().flatMap(stage -> stage.hubModels().stream()))
                .toList();
    }

    /** Returns the text of {@code recipe.resolved.yaml}, with defaults filled in. Reading it gives the same run. */
    public String resolvedYaml() {
        return yaml(false, false);
    }

    /** Returns all keys as YAML with each value's origin in a comment, as {@code config print} shows them. */
    public String fullYamlWithOrigins() {
        return yaml(true, true);
    }

    /** Returns {@link #resolvedYaml} with each value's origin. Unlike {@link #fullYamlWithOrigins}, it adds no keys. */
    public String resolvedYamlWithOrigins() {
        return yaml(true, false);
    }

    /** Returns the location at which a key was set, for error messages. */
    public String location(String key) {
        return settings.stream()
                .filter(setting -> setting.key().equals(key))
                .map(Setting::origin)
                .map(origin -> origin.detail().isEmpty() ? origin.toString() : origin.detail())
                .findFirst()
                .orElse("recipe");
    }

    private String yaml(boolean includeOrigins, boolean allKeys) {
        StringBuilder out = new StringBuilder();
        String[] openSections = {};
        for (Setting setting : settings) {
            if (!allKeys
                    && setting.origin().kind() == Origin.Kind.BUILT_IN
                    && !RecipeKeys.alwaysWritten(setting.key())) {
                continue;
            }
            String[] parts = setting.key().split("\\.");
            int commonDepth = 0;
            while (commonDepth < openSections.length
                    && commonDepth < parts.length - 1
                    && openSections[commonDepth].equals(parts[commonDepth])) {
                commonDepth++;
            }
            for (int depth = commonDepth; depth < parts.length - 1; depth++) {
                out.append("  ".repeat(depth)).append(parts[depth]).append(":\n");
            }
            out.append("  ".repeat(parts.length - 1)).append(parts[parts.length - 1]);
            out.append(": ").append(setting.text());
            if (includeOrigins) {
                out.append("  # ").append(setting.origin());
            }
            out.append('\n');
            openSections = java.util.Arrays.copyOf(parts, parts.length - 1);
        }
        if (!stages.isEmpty()) {
            out.append(RecipeKeys.STAGES).append(":\n");
            stages.forEach(stage -> out.append("  - ")
                    .append(LINE_START
                            .matcher(stage.yaml(includeOrigins, allKeys))
                            .replaceAll("    ")
                            .substring("    ".length())));
        }
        return out.toString();
    }
}
