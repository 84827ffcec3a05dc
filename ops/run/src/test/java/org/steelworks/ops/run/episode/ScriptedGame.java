package org.steelworks.ops.run.episode;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.function.IntSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** One session of a {@link LoopbackEnvironment}. It returns whole messages, so that tests can send wrong ones. */
public interface ScriptedGame {
    /** The schema of a plain text game, as pydantic writes it. */
    String MESSAGE_SCHEMA = """
            {"additionalProperties": false, "properties": {"metadata": {"type": "object"},
             "message": {"title": "Message", "type": "string"}}, "required": ["message"], "type": "object"}""";

    /** The schema of a server with tools. */
    String TOOL_SCHEMA = """
            {"properties": {"tool_name": {"type": "string"}, "arguments": {"type": "object"}},
             "required": ["tool_name"], "type": "object"}""";

    /** What these games keep in {@code metadata}. No model may see it. */
    String SECRET = "hidden-solution";

    String reset(JsonNode arguments);

    /** Also gets {@code list_tools}. */
    String step(JsonNode action);

    /** @param fields the observation, to which {@code metadata} is added */
    static String observation(ObjectNode fields, @Nullable Double reward, boolean isDone) {
        ObjectNode data = JSON.createObjectNode();
        fields.putObject("metadata").put("solution", SECRET);
        data.<ObjectNode>set("observation", fields).put("reward", reward).put("done", isDone);
        return JSON.createObjectNode()
                .put("type", "observation")
                .set("data", data)
                .toString();
    }

    /** An observation with the single field {@code text}. */
    static String observation(String text, @Nullable Double reward, boolean isDone) {
        return observation(JSON.createObjectNode().put("text", text), reward, isDone);
    }

    /** The result of {@code call_tool}. */
    static String toolResult(String text, @Nullable Double reward, boolean isDone) {
        ObjectNode fields = JSON.createObjectNode().put("tool_name", "tool").putNull("error");
        fields.putObject("result")
                .putArray("content")
                .addObject()
                .put("type", "text")
                .put("text", text);
        return observation(fields, reward, isDone);
    }

    static String error(String code, String message) {
        ObjectNode error = JSON.createObjectNode().put("type", "error");
        error.putObject("data").put("message", message).put("code", code);
        return error.toString();
    }

    static ObjectNode json(String text) {
        try {
            return (ObjectNode) JSON.readTree(text);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(text, e);
        }
    }

    /** A plain text game that begins with "Begin.", and answers each move with a whole message. */
    static ScriptedGame answering(UnaryOperator<String> replyToMove) {
        return new ScriptedGame() {
            @Override
            public String reset(JsonNode arguments) {
                return observation("Begin.", null, false);
            }

            @Override
            public String step(JsonNode action) {
                return action.has("message")
                        ? replyToMove.apply(action.get("message").asText())
                        : error("VALIDATION_ERROR", "Invalid message");
            }
        };
    }

    /**
     * A plain text game of {@code moves} moves, which is an argument of its reset and 3 by default. It begins with "Game
     * N.", where N is the argument {@code task}, or else the seed's last two digits. A move gets {@link #score} tenths
     * of a point, and the reply "Score S.".
     */
    final class Text implements ScriptedGame {
        private final IntSupplier noise;
        private int task;
        private int movesLeft;

        /** @param noise added to each score, modulo 10 */
        public Text(IntSupplier noise) {
            this.noise = noise;
        }

        /** A digit that depends on all of the move. */
        public static int score(int task, String move) {
            return Math.floorMod(task + move.hashCode(), 10);
        }

        @Override
        public String reset(JsonNode arguments) {
            task = arguments.path("task").asInt(arguments.path("seed").asInt() % 100);
            movesLeft = arguments.path("moves").asInt(3);
            return observation("Game " + task + ".", 100.0, false);
        }

        @Override
        public String step(JsonNode action) {
            if (!action.path("message").isTextual()) {
                return error("VALIDATION_ERROR", "Invalid message");
            }
            int score = Math.floorMod(score(task, action.get("message").asText()) + noise.getAsInt(), 10);
            return observation("Score " + score + ".", score / 10.0, --movesLeft <= 0);
        }
    }

    /**
     * Begins with "Task N.", with N as in {@link Text}, and has two tools. {@code lookup(name)} returns {@code {"room":
     * S}} with a reward of S tenths, where S is the name's {@link Text#score}. {@code finish()} ends the episode with a
     * reward of 1.
     */
    final class Tools implements ScriptedGame {
        private static final String LIST = """
                {"tools": [{"name": "lookup", "description": "Get a person's room.", "input_schema":
                  {"properties": {"name": {"type": "string"}}, "required": ["name"], "type": "object"}},
                 {"name": "finish", "description": "End the task.", "input_schema":
                  {"properties": {}, "type": "object"}}]}""";

        private final IntSupplier noise;
        private int task;

        /** @param noise added to each score, modulo 10 */
        public Tools(IntSupplier noise) {
            this.noise = noise;
        }

        @Override
        public String reset(JsonNode arguments) {
            task = arguments.path("task").asInt(arguments.path("seed").asInt() % 100);
            return observation("Task " + task + ".", null, false);
        }

        @Override
        public String step(JsonNode action) {
            if (action.path("type").asText().equals("list_tools")) {
                return observation(json(LIST), null, false);
            }
            if (action.path("tool_name").asText().equals("finish")) {
                return toolResult("finished", 1.0, true);
            }
            JsonNode name = action.at("/arguments/name");
            if (!name.isTextual()) {
                return observation(
                        json(
                                "{\"result\": null, \"error\": {\"error_type\": \"invalid_args\", \"message\": \"name is missing\"}}"),
                        null,
                        false);
            }
            int score = Math.floorMod(Text.score(task, name.asText()) + noise.getAsInt(), 10);
            return toolResult("{\"room\": " + score + "}", score / 10.0, false);
        }
    }
}
