package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import org.steelworks.ops.run.episode.Environment.Reply;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;

/** Reads the replies in an OpenEnv server's messages. Unusable ones cause an {@link EnvironmentFault}. */
final class ObservationRule {
    private ObservationRule() {}

    /** Returns the reply for the {@code data} of an observation that answers a move or an action. */
    static Reply reply(JsonNode data, ObservationView view) {
        String text = view.next(data.path("observation"));
        String error = reportedError(data);
        return text.isEmpty() && !error.isEmpty() ? reply(data, error, true) : reply(data, text, false);
    }

    /** Returns the error that an observation has in its metadata, or an empty string. */
    static String reportedError(JsonNode data) {
        JsonNode error = data.at("/observation/metadata/error");
        return error.isTextual() ? plain(error) : "";
    }

    /** Returns the reply for the {@code data} of an observation that answers {@code call_tool}. */
    static Reply toolReply(JsonNode data, ObservationView view) {
        JsonNode observation = data.path("observation");
        JsonNode error = observation.path("error");
        if (!plain(error).isEmpty()) {
            return reply(data, plain(error.has("message") ? error.get("message") : error), true);
        }
        if (!(observation instanceof ObjectNode fields) || !fields.has("result")) {
            return reply(data, view);
        }
        JsonNode result = fields.get("result");
        String others = view.beside(fields);
        return reply(
                data,
                resultText(result) + (others.isEmpty() ? "" : "\n" + others),
                result.path("is_error").asBoolean() || result.path("isError").asBoolean());
    }

    private static String resultText(JsonNode result) {
        if (!result.path("content").isArray()) {
            return plain(result);
        }
        StringJoiner text = new StringJoiner("\n").setEmptyValue(plain(result.path("data")));
        for (JsonNode part : result.get("content")) {
            text.add(
                    part.has("type") && !part.has("text")
                            ? "[" + plain(part.get("type")) + "]"
                            : plain(part.has("text") ? part.get("text") : part));
        }
        return text.toString();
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

    static String plain(JsonNode value) {
        return value.isNull() || value.isMissingNode()
                ? ""
                : wellFormed(value.isTextual() ? value.textValue() : value.toString());
    }

    /** Replaces unpaired surrogates with '?'. JSON can spell them, but UTF-8 cannot. */
    static String wellFormed(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }
}
