package org.steelworks.ops.run.episode;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.steelworks.ops.run.episode.Environment.Reply;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;

/** Decides what the model sees of an OpenEnv server's message. Unusable ones cause an {@link EnvironmentFault}. */
final class ObservationRule {
    /** Environments keep solutions in {@code metadata}. */
    private static final List<String> HIDDEN = List.of("metadata", "reward", "done");

    private ObservationRule() {}

    /**
     * Returns the text of an observation.
     *
     * @param field the field to show, or empty for the only text field, or else all fields as JSON
     */
    static String text(JsonNode observation, String field) {
        ObjectNode shown = JSON.createObjectNode();
        if (observation instanceof ObjectNode fields) {
            shown.setAll(fields);
            shown.remove(HIDDEN);
        }
        List<String> names = new ArrayList<>();
        shown.fieldNames().forEachRemaining(names::add);
        if (!field.isEmpty()) {
            if (!shown.has(field)) {
                throw new EnvironmentFault(
                        Kind.UNUSABLE,
                        "sent an observation without a field '" + EnvironmentFault.quote(field)
                                + "' that the model may see; "
                                + (names.isEmpty()
                                        ? "it has none, so remove grpo.environment.observation"
                                        : "set grpo.environment.observation to one of "
                                                + EnvironmentFault.quote(String.join(", ", names))));
            }
            return plain(shown.get(field));
        }
        List<JsonNode> texts =
                names.stream().map(shown::get).filter(JsonNode::isTextual).toList();
        return shown.isEmpty() ? "" : plain(texts.size() == 1 ? texts.get(0) : shown);
    }

    /** Returns the reply for the {@code data} of an observation that answers a move or an action. */
    static Reply reply(JsonNode data, String field) {
        return reply(data, text(data.path("observation"), field), false);
    }

    /** Returns the reply for the {@code data} of an observation that answers {@code call_tool}. */
    static Reply toolReply(JsonNode data, String field) {
        JsonNode observation = data.path("observation");
        if (observation.hasNonNull("error")) {
            JsonNode error = observation.get("error");
            return reply(data, plain(error.has("message") ? error.get("message") : error), true);
        }
        if (!observation.has("result")) {
            return reply(data, field);
        }
        JsonNode result = observation.get("result");
        boolean isError =
                result.path("is_error").asBoolean() || result.path("isError").asBoolean();
        if (!result.path("content").isArray()) {
            return reply(data, plain(result), isError);
        }
        StringJoiner text = new StringJoiner("\n");
        for (JsonNode part : result.get("content")) {
            text.add(
                    part.has("type") && !part.has("text")
                            ? "[" + plain(part.get("type")) + "]"
                            : plain(part.has("text") ? part.get("text") : part));
        }
        return reply(data, result.get("content").isEmpty() ? plain(result.path("data")) : text.toString(), isError);
    }

    private static Reply reply(JsonNode data, String text, boolean isError) {
        return new Reply(text, reward(data.path("reward")), data.path("done").asBoolean(), isError);
    }

    private static @Nullable Double reward(JsonNode reward) {
        if (reward.isNull() || reward.isMissingNode()) {
            return null;
        }
        if (reward.isBoolean() || (reward.isNumber() && Double.isFinite(reward.doubleValue()))) {
            return reward.asDouble();
        }
        throw new EnvironmentFault(
                Kind.UNUSABLE,
                "sent the reward " + EnvironmentFault.quote(reward.toString())
                        + "; it must send a finite number, a boolean or null");
    }

    /** Returns the message in the {@code data} of an error, and the problem of each field that it lists. */
    static String errorText(JsonNode data) {
        StringJoiner text = new StringJoiner("\n").add(plain(data.path("message")));
        for (JsonNode error : data.path("errors")) {
            StringJoiner location = new StringJoiner(".", "", ": ").setEmptyValue("");
            error.path("loc").forEach(name -> location.add(plain(name)));
            text.add(location + plain(error.path("msg")));
        }
        return text.toString();
    }

    private static String plain(JsonNode value) {
        return value.isNull() || value.isMissingNode()
                ? ""
                : wellFormed(value.isTextual() ? value.textValue() : value.toString());
    }

    /** Replaces unpaired surrogates with '?'. JSON can spell them, but UTF-8 cannot. */
    static String wellFormed(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }
}
