package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.MessageJson;
import org.steelworks.text.tokens.ChatTemplateText;

/**
 * What a stored row says about the start of its episodes. Workers render the prompt, because it includes the
 * environment's first observation and tools.
 *
 * @param messages the row's own messages, possibly none
 * @param template empty for a command that uses the model's template
 */
public record EpisodeRow(List<ChatMessage> messages, Optional<Template> template) {
    /** The field of a stored row that holds this record. A reward program does not get it. */
    public static final String FIELD = "steelworks_episode";

    /** The field with the arguments of the environment's reset. In a stored row, it is an object. */
    public static final String RESET = "reset";

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * How a run's chat template follows from the one in its starting files. The text itself would make every row large.
     *
     * @param name the value of {@code data.template}
     * @param system the value of {@code data.system}, or null
     * @param digest identifies the resulting text
     * @param tokens the variables of special tokens that the text uses
     */
    public record Template(
            String name,
            String system,
            Thinking thinking,
            boolean parsesSpecialTokens,
            String digest,
            Map<String, String> tokens) {
        /** @param text the run's template */
        public static Template of(ExamplesSpec spec, ChatTemplateText text) {
            Map<String, String> used = new TreeMap<>(text.tokens());
            used.keySet().removeIf(variable -> !text.text().contains(variable));
            return new Template(
                    spec.template(),
                    spec.system(),
                    spec.thinking(),
                    spec.specialInText().equals("token"),
                    digest(text),
                    used);
        }

        /** Whether a template has the text of the run's. */
        public boolean describes(ChatTemplateText text) {
            return digest.equals(digest(text));
        }

        private static String digest(ChatTemplateText text) {
            return Digest128.of(ByteBuffer.wrap(text.text().getBytes(StandardCharsets.UTF_8)))
                    .toString();
        }
    }

    /** Reads a stored row. Without {@link #FIELD}, a text in {@code prompt} is the only message. */
    public static EpisodeRow of(JsonNode row) {
        JsonNode stored = row.path(FIELD);
        if (stored.isMissingNode()) {
            String prompt = row.path(ProgramInput.PROMPT).asText("");
            return new EpisodeRow(
                    prompt.isEmpty() ? List.of() : List.of(new ChatMessage("user", prompt)), Optional.empty());
        }
        return new EpisodeRow(
                MessageJson.read(stored.path("messages")),
                Optional.ofNullable(stored.get("template")).map(json -> JSON.convertValue(json, Template.class)));
    }

    /** Whether a stored row belongs to a run with an environment. */
    public static boolean isIn(JsonNode row) {
        return row.has(FIELD);
    }

    /** Returns a copy of a row that also holds this record. */
    public ObjectNode addTo(ObjectNode row) {
        ObjectNode copy = row.deepCopy();
        ObjectNode stored = copy.putObject(FIELD).set("messages", MessageJson.write(messages));
        template.ifPresent(value -> stored.set("template", JSON.valueToTree(value)));
        return copy;
    }
}
