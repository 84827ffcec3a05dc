package org.steelworks.ops.run.episode;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;

/**
 * Decides what the model sees of one episode's observations. An unusable one causes an {@link EnvironmentFault}. Not
 * thread-safe.
 */
final class ObservationView {
    /** In a choice of fields, this stands for those that are shown by default. */
    private static final String ALL = "all";

    private static final String METADATA = "metadata";
    private static final Set<String> PROTOCOL_FIELDS = Set.of(METADATA, "reward", "done");

    /** About a million tokens, which no context holds. */
    private static final int MAX_CHARS = 4 << 20;

    private static final int MAX_FIELDS = 4096;

    /** A shorter text may begin like its predecessor by chance. */
    private static final int MIN_REPEATED_CHARS = 100;

    private static final Pattern SOLUTION = Pattern.compile(
            "(?i)(\\w+_)?solutions?|(reference|correct|expected|gold|true|target)_?answers?|ground_?truth|answer_?key"
                    + "|secret(_word|_number)?");
    private static final Pattern TASK =
            Pattern.compile("(?i)(.*[._])?(question|task|problem|prompt|instructions?|goal|query|user_message)");
    private static final Pattern STATUS = Pattern.compile("(?i)(.*[._])?(status|message|error|warning|note|answer)");

    /** Several words, or a script without spaces. Identifiers are neither. */
    private static final Pattern PROSE = Pattern.compile("\\S\\s+\\S+\\s+\\S|\\p{IsLo}{4}|\\?\\s*$");

    private final List<String> chosen;
    private final boolean showsDefaults;
    private final Set<String> solutions = new TreeSet<>();
    private JsonNode previous = JSON.missingNode();

    /** @param choice names of fields, separated by commas. A name with dots is a path. Empty for the default */
    ObservationView(String choice) {
        chosen = Stream.of(choice.split(","))
                .map(String::strip)
                .filter(name -> !name.isEmpty())
                .toList();
        showsDefaults = chosen.contains(ALL) || chosen.stream().allMatch(ObservationView::isMetadata);
    }

    private static boolean isMetadata(String path) {
        return path.startsWith(METADATA + ".");
    }

    /** Returns the text of the episode's first observation. */
    String first(JsonNode observation) {
        for (String path : chosen) {
            if (isMetadata(path) && find(observation, path).isMissingNode()) {
                throw missing(
                        path,
                        observation.path(METADATA).propertyStream().map(field -> METADATA + "." + field.getKey()));
            }
        }
        // Later, an answer is what the environment replies. Before any question, it can only be the solution.
        if (hasValue(observation.path("answer")) && showsDefaults && !chosen.contains("answer")) {
            solutions.add("answer");
        }
        return next(observation);
    }

    /** Returns the text of an observation: that of its only field, or else its fields as JSON. */
    String next(JsonNode observation) {
        ObjectNode fields = select(observation);
        if (!showsDefaults
                && fields.isEmpty()
                && ordinary(observation).findAny().isPresent()) {
            throw missing(String.join(",", chosen), ordinary(observation));
        }
        return write(fields);
    }

    /** Returns the text of the fields that accompany a tool's result, or an empty string. */
    String beside(ObjectNode observation) {
        ObjectNode fields = select(observation).remove(List.of("tool_name", "result", "error"));
        return fields.isEmpty() ? "" : ObservationRule.plain(fields);
    }

    private ObjectNode select(JsonNode observation) {
        ObjectNode fields = JSON.createObjectNode();
        if (showsDefaults) {
            for (String name : ordinary(observation).toList()) {
                if (!SOLUTION.matcher(name).matches() && !solutions.contains(name)) {
                    fields.set(name, observation.get(name));
                } else if (hasValue(observation.get(name)) && !chosen.contains(name) && previous.isMissingNode()) {
                    solutions.add(name);
                }
            }
            fields.removeNulls();
        }
        for (String path : chosen) {
            JsonNode value = find(observation, path);
            if (!value.isMissingNode() && !PROTOCOL_FIELDS.contains(path)) {
                fields.set(isMetadata(path) ? path.substring(METADATA.length() + 1) : path, value);
            }
        }
        if (fields.size() > MAX_FIELDS) {
            throw tooLarge(fields.size() + " fields", MAX_FIELDS);
        }
        return fields;
    }

    private String write(ObjectNode fields) {
        JsonNode news = withoutRepeats(fields, previous);
        previous = fields;
        JsonNode only = news.size() == 1 ? news.iterator().next() : news;
        String text = news.isEmpty() ? "" : ObservationRule.plain(only.isTextual() || !showsDefaults ? only : news);
        if (text.length() > MAX_CHARS) {
            throw tooLarge(text.length() + " characters", MAX_CHARS);
        }
        return text;
    }

    /** Some games send their whole history in each observation. The conversation already has its start. */
    private static JsonNode withoutRepeats(JsonNode value, JsonNode before) {
        return switch (value) {
            case TextNode text
            when before.isTextual()
                    && before.asText().length() >= MIN_REPEATED_CHARS
                    && text.asText().length() > before.asText().length()
                    && text.asText().startsWith(before.asText()) ->
                TextNode.valueOf("…" + text.asText().substring(before.asText().length()));
            case ObjectNode object -> {
                ObjectNode copy = JSON.createObjectNode();
                object.forEachEntry((name, field) -> copy.set(name, withoutRepeats(field, before.path(name))));
                yield copy;
            }
            case ArrayNode array -> {
                ArrayNode copy = JSON.createArrayNode();
                array.forEach(element -> copy.add(withoutRepeats(element, before.path(copy.size()))));
                yield copy;
            }
            default -> value;
        };
    }

    /** The fields of the first observation that are hidden because they look like the task's solution. */
    List<String> hiddenSolutions() {
        return List.copyOf(solutions);
    }

    /**
     * Returns the texts in a first observation's metadata that may state its task, by their paths. A user who has chosen
     * the fields has decided about them.
     *
     * @param isBlank whether the model sees nothing of that observation
     */
    Map<String, String> possibleTasks(JsonNode observation, boolean isBlank) {
        Map<String, String> texts = new LinkedHashMap<>();
        if (chosen.isEmpty()) {
            addProse(METADATA, observation.path(METADATA), texts);
            texts.keySet()
                    .removeIf(path -> !TASK.matcher(path).matches()
                            && (!isBlank || STATUS.matcher(path).matches()));
        }
        return texts;
    }

    private static void addProse(String path, JsonNode value, Map<String, String> texts) {
        if (value.isTextual() && PROSE.matcher(value.asText()).find()) {
            texts.put(path, value.asText());
        }
        value.forEachEntry((name, field) -> {
            if (!SOLUTION.matcher(name).matches()) {
                addProse(path + "." + name, field, texts);
            }
        });
    }

    private static Stream<String> ordinary(JsonNode observation) {
        return observation.propertyStream().map(Map.Entry::getKey).filter(name -> !PROTOCOL_FIELDS.contains(name));
    }

    private static JsonNode find(JsonNode observation, String path) {
        return observation.has(path) ? observation.get(path) : observation.at("/" + path.replace('.', '/'));
    }

    private static boolean hasValue(JsonNode value) {
        return value.isContainerNode()
                ? !value.isEmpty()
                : !ObservationRule.plain(value).isBlank();
    }

    private static EnvironmentFault tooLarge(String size, int limit) {
        return new EnvironmentFault(
                Kind.UNUSABLE,
                "sent an observation of " + size + ", and the limit is " + limit
                        + "; let it send less, or name smaller fields with grpo.environment.observation");
    }

    private static EnvironmentFault missing(String path, Stream<String> others) {
        String names = String.join(", ", others.toList());
        return new EnvironmentFault(
                Kind.UNUSABLE,
                "sent an observation without a field '" + EnvironmentFault.quote(path) + "' that the model may see; "
                        + (names.isEmpty()
                                ? "it has none, so remove grpo.environment.observation"
                                : "set grpo.environment.observation to one of " + EnvironmentFault.quote(names)));
    }
}
