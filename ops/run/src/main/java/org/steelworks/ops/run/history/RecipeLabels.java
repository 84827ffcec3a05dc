package org.steelworks.ops.run.history;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubName;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.ops.run.identity.UploadId;

/** Turns the values of recipes into short names for people. The values are those of {@link RecipeColumns}. */
public final class RecipeLabels {
    private static final int MAX_KEYS = 4;
    private static final int MAX_VALUE_LENGTH = 40;
    private static final Pattern SOURCE = Pattern.compile("\\{path: (\"(?:[^\"\\\\]++|\\\\.)*+\")");
    private static final Pattern UPLOAD =
            Pattern.compile("/.*/" + UploadId.FOLDER + "/" + UploadId.NAMESPACE_PATTERN + "/" + UploadId.ID + "/(.+)");
    private static final Pattern LONG_PATH = Pattern.compile("/.+/([^/]+/[^/]+)");

    private RecipeLabels() {}

    /** Returns the location that a key names, or empty if the key is absent or null. */
    public static Optional<String> location(Map<String, String> recipe, String key) {
        return Optional.ofNullable(recipe.get(key)).filter(value -> !value.equals("null"));
    }

    /** Returns the weights that a run starts from, or empty if they are random. A fork starts from {@code RUN@STEP}. */
    public static Optional<String> initialWeights(Map<String, String> recipe) {
        return location(recipe, "fork.run")
                .map(parent -> parent + "@" + recipe.get("fork.step"))
                .or(() -> location(recipe, "model.init"));
    }

    /** Returns the locations in a list of sources, such as the value of {@code data.train}. */
    public static List<String> sources(String value) {
        return SOURCE.matcher(value)
                .results()
                .map(source -> RecipeColumns.unquoted(source.group(1)))
                .toList();
    }

    /** Drops a hub model's commit, the store around an upload, and all but the last two parts of another path. */
    public static String shortName(String location) {
        Matcher upload = UPLOAD.matcher(location);
        Matcher path = LONG_PATH.matcher(location);
        return DisplayName.of(HubName.parse(location)
                .filter(HubName::pinned)
                .map(HubName::repository)
                .orElse(upload.matches() ? upload.group(1) : path.matches() ? path.group(1) : location));
    }

    /**
     * Returns what sets a run apart from the others, such as {@code optimizer.lr=0.001 seed=2}.
     *
     * @param keys the keys that differ, with each run's value, or null if a run lacks the key
     */
    public static String setting(Map<String, List<String>> keys, int run) {
        List<String> parts = keys.entrySet().stream()
                .filter(key ->
                        Ranking.changesResults(key.getKey()) && key.getValue().get(run) != null)
                .filter(key -> differInShort(key.getValue()))
                .map(key -> key.getKey().replaceFirst("^train\\.", "") + "="
                        + shortValue(RecipeColumns.unquoted(key.getValue().get(run))))
                .toList();
        return Stream.concat(parts.stream().limit(MAX_KEYS), parts.size() > MAX_KEYS ? Stream.of("…") : Stream.of())
                .collect(Collectors.joining(" "));
    }

    /** Values that look alike when shortened, such as two uploads of one name, would only push out a telling one. */
    private static boolean differInShort(List<String> values) {
        return values.stream()
                        .map(value -> Optional.ofNullable(value).map(text -> shortValue(RecipeColumns.unquoted(text))))
                        .distinct()
                        .count()
                > 1;
    }

    private static String shortValue(String value) {
        // A list keeps its weights, which may be all that differs.
        String text = value.startsWith("[{")
                ? SOURCE.matcher(value)
                        .replaceAll(source ->
                                Matcher.quoteReplacement("{" + shortName(RecipeColumns.unquoted(source.group(1)))))
                : shortName(value);
        return text.codePointCount(0, text.length()) <= MAX_VALUE_LENGTH
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_VALUE_LENGTH)) + "…";
    }
}
