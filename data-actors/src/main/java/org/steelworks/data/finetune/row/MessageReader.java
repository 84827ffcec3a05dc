package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.NormalizedKeys;
import org.steelworks.text.chat.ToolCall;
import org.steelworks.text.chat.Turns;

/**
 * Parses one chat message of a dataset row: its role, text, reasoning, tool calls and loss mask flags.
 *
 * @param readsReasoning false if the recipe turns reasoning off
 * @param readsLossFlags false for DPO and GRPO, whose losses ignore these flags
 */
record MessageReader(boolean readsReasoning, boolean readsLossFlags) {
    private static final Pattern MEDIA_PLACEHOLDER = Pattern.compile("<(image|audio|video)>");
    static final List<String> REASONING = List.of("reasoning_content", "thinking");

    private static final List<String> CONTENT_KEYS =
            Stream.concat(Turns.CONTENT_FIELDS.stream(), Stream.of("parts")).toList();
    private static final List<String> REASONING_KEYS = List.of("reasoning_content", "thinking", "reasoning");
    private static final List<String> TOOL_CALL_KEYS = List.of("tool_calls", "function_call", "function_calls");
    private static final String RESPONSES_KEY = "tool_responses";
    static final List<String> ARGUMENT_KEYS = List.of("arguments", "parameters", "input", "args");
    /** Roles whose message content is a tool call. */
    private static final List<String> TOOL_CALL_ROLES = List.of("function_call", "tool_call");

    private static final List<String> ROLES = List.of(Turn.SYSTEM, Turn.USER, Turn.ASSISTANT, Turn.TOOL);
    private static final Pattern MESSAGES_START =
            Pattern.compile("\\s*+\\[\\s*+\\{\\s*+(['\"])(?:role|from|content|value)\\1\\s*+:");
    private static final Pattern ROLE_FIELD =
            Pattern.compile("(['\"])(?:role|from)\\1\\s*+:\\s*+['\"](?:system|user|assistant|human|gpt)['\"]");

    /**
     * Whether an object is a single chat message (it has a role or content field), as opposed to a question-answer
     * pair.
     */
    static boolean isMessage(RowValue item) {
        return item.field(Turns.ROLE_FIELDS) != null || item.field(CONTENT_KEYS) != null;
    }

    /**
     * Returns the message or list of messages in a value, parsing a string if necessary. Returns null for ordinary
     * text.
     *
     * @throws InvalidConversation if a string starts like a list of messages but cannot be parsed
     */
    static RowValue messagesIn(RowValue value) {
        RowValue parsed = value.parsed();
        if (parsed.node().isTextual()) {
            rejectMalformedMessageList(value);
            return null;
        }
        List<RowValue> items = parsed.node().isArray() ? parsed.children() : List.of(parsed);
        boolean isMessageList = value.node().isTextual()
                ? items.stream().allMatch(MessageReader::isKnownMessage)
                : items.stream().limit(1).allMatch(item -> item.field(Turns.ROLE_FIELDS) != null);
        return isMessageList && !items.isEmpty() ? parsed : null;
    }

    /** Whether an object has a recognized role and a content, tool call or reasoning field. */
    static boolean isKnownMessage(RowValue item) {
        RowValue role = item.field(Turns.ROLE_FIELDS);
        return role != null
                && ROLES.contains(Turns.role(role.scalar()))
                && (item.field(CONTENT_KEYS) != null
                        || item.field(TOOL_CALL_KEYS) != null
                        || item.field(RESPONSES_KEY) != null
                        || item.field(REASONING_KEYS) != null);
    }

    private static void rejectMalformedMessageList(RowValue text) {
        if (MESSAGES_START.matcher(text.scalar()).lookingAt()
                && ROLE_FIELD.matcher(text.scalar()).find()) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NOT_TEXT,
                    text.location(),
                    "starts as a list of messages, but is incomplete or malformed",
                    "valid JSON or a Python list; check whether the cell was truncated");
        }
    }

    /**
     * Parses a message into turns. Tool results embedded in its content parts become separate turns that precede it.
     */
    List<Turn> read(RowValue item) {
        RowValue role = item.field(Turns.ROLE_FIELDS);
        String roleName = role == null ? "" : Turns.role(role.scalar());
        if (!ROLES.contains(roleName)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.UNKNOWN_ROLE,
                    role == null ? item.location() + ".role" : role.location(),
                    role == null ? "is missing" : "is " + role.node(),
                    "system, user, assistant or tool");
        }
        rejectMedia(item);
        RowValue content = item.field(CONTENT_KEYS);
        Turn turn = new Turn(roleName, content == null ? item.location() + ".content" : content.location());
        List<Turn> turns = new ArrayList<>();
        RowValue calls = item.field(TOOL_CALL_KEYS);
        RowValue responses = item.field(RESPONSES_KEY);
        if (responses != null && !responses.isEmpty() && !responses.parsed().isEmpty()) {
            return readWithResponses(item, role, turn, responses.parsed());
        }
        if (content != null && !content.isEmpty()) {
            if (calls == null && TOOL_CALL_ROLES.contains(NormalizedKeys.normalize(role.scalar()))) {
                calls = content;
            } else {
                content(content, turn, turns);
            }
        }
        if (calls != null && !calls.parsed().isEmpty()) {
            calls(calls.parsed(), turn);
        }
        if (turn.hasRole(Turn.TOOL)) {
            turn.readToolResultIds(item);
        }
        if (readsReasoning) {
            turn.addReasoning(item.field(REASONING_KEYS));
        }
        if (turns.isEmpty() || !turn.isEmpty()) {
            turns.add(turn);
        }
        turns.get(0).trackMetadata(role, Use.ROLE);
        applyLossFlags(item, turn);
        return turns;
    }

    /** Gemma's form has the calls, their results and the text that follows them in one message. */
    private List<Turn> readWithResponses(RowValue item, RowValue role, Turn textTurn, RowValue responses) {
        List<Turn> turns = new ArrayList<>();
        RowValue calls = item.field(TOOL_CALL_KEYS);
        if (calls != null && !calls.isEmpty() && !calls.parsed().isEmpty()) {
            turns.add(new Turn(Turn.ASSISTANT, calls.location()));
            calls(calls.parsed(), turns.getFirst());
            applyLossFlags(item, turns.getFirst());
        }
        for (RowValue response : responses.node().isArray() ? responses.children() : List.of(responses)) {
            RowValue value = response.field("response");
            if (value == null) {
                throw new InvalidConversation(
                        InvalidConversation.Cause.NOT_TEXT,
                        response.location(),
                        "is not a tool's response",
                        "{\"name\": …, \"response\": …}, or a list of them");
            }
            Turn result = new Turn(Turn.TOOL, value.location());
            result.readToolResultIds(response);
            result.respond(value);
            turns.add(result);
        }
        RowValue content = item.field(CONTENT_KEYS);
        if (content != null && !content.isEmpty()) {
            turns.add(text(content, textTurn));
            applyLossFlags(item, textTurn);
        }
        if (readsReasoning) {
            turns.stream()
                    .filter(turn -> turn.hasRole(Turn.ASSISTANT))
                    .findFirst()
                    .ifPresent(first -> first.addReasoning(item.field(REASONING_KEYS)));
        }
        turns.getFirst().trackMetadata(role, Use.ROLE);
        return turns;
    }

    /**
     * Refuses a row whose text refers to its media with a placeholder. Without one, a field such as {@code image_url}
     * may be any table's metadata, and is reported as not used.
     */
    static void rejectReferencedMedia(RowValue row) {
        if (row.field(Turns.MEDIA_FIELDS) != null
                && MEDIA_PLACEHOLDER.matcher(row.node().toString()).find()) {
            rejectMedia(row);
        }
    }

    /** Refuses a row or message with an image, audio or video, because its text alone would teach something else. */
    private static void rejectMedia(RowValue item) {
        RowValue media = item.field(Turns.MEDIA_FIELDS);
        if (media != null
                && !media.isEmpty()
                && !media.node().isBoolean()
                && !media.parsed().isEmpty()) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NOT_TEXT,
                    media.location(),
                    "holds an image, audio or video",
                    "only text; remove the field if the text is complete without it");
        }
    }

    void applyLossFlags(RowValue item, Turn turn) {
        if (readsLossFlags) {
            LossFlags.apply(item, turn);
        } else {
            LossFlags.acceptDefault(item, turn);
        }
    }

    /** Appends a string, a number or a list of content parts to a turn, and returns the turn. */
    Turn text(RowValue value, Turn turn) {
        content(value, turn, null);
        return turn;
    }

    /** @param toolResults receives tool results, or null if they are not allowed */
    private void content(RowValue value, Turn turn, List<Turn> toolResults) {
        JsonNode node = value.node();
        boolean isParts =
                node.isArray() && (node.path(0).isTextual() || node.path(0).has("text") || isTextValue(node.path(0)));
        if (turn.hasRole(Turn.TOOL) && node.isContainerNode() && !isParts) {
            turn.append(node.toString(), value);
        } else if (node.isArray()) {
            value.children().forEach(part -> part(part, turn, toolResults));
        } else if (node.isObject()) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NOT_TEXT,
                    value.location(),
                    "is an object",
                    "a text; data.fields can name one of its keys");
        } else {
            turn.append(value.scalar(), value);
        }
    }

    /** Whether an object is a text part of LLaMA-Factory. A tool's own JSON may have a {@code value} too. */
    private static boolean isTextValue(JsonNode part) {
        return part.path("type").asText().equals("text")
                && part.path("value").isTextual()
                && part.properties().stream()
                                .filter(field -> !field.getValue().isNull())
                                .count()
                        == 2;
    }

    private void part(RowValue part, Turn turn, List<Turn> toolResults) {
        if (part.node().isTextual()) {
            turn.append(part.scalar(), part);
            return;
        }
        RowValue type = part.field("type");
        String kind = type == null ? "text" : type.scalar();
        RowValue text = part.field(kind.equals("text") ? List.of("text", "content", "value") : List.of("text"));
        if (kind.equals("thinking") || kind.equals("reasoning")) {
            turn.addReasoning(readsReasoning ? part.field(List.of(kind, "text", "value")) : null);
        } else if (kind.equals("tool_call") && part.field("value") != null && turn.hasRole(Turn.ASSISTANT)) {
            calls(part.field("value").parsed(), turn);
        } else if (kind.equals("tool_use")) {
            call(part, part, turn);
        } else if (kind.equals("tool_result") && toolResults != null) {
            RowValue content = part.field(List.of("content", "value"));
            Turn result = new Turn(Turn.TOOL, part.location());
            result.trackMetadata(type, Use.TYPE);
            result.readToolResultIds(part);
            toolResults.add(content == null ? result : text(content, result));
        } else if (text != null && text.node().isTextual() && !Turns.MEDIA_FIELDS.contains(kind)) {
            turn.append(text.scalar(), text);
        } else {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NOT_TEXT,
                    part.location(),
                    type == null ? "is " + part.describeType() : "is of type " + type.node(),
                    "a part of type \"text\"");
        }
        turn.trackMetadata(type, Use.TYPE);
    }

    private static void calls(RowValue calls, Turn turn) {
        for (RowValue call : calls.node().isArray() ? calls.children() : List.of(calls)) {
            turn.trackMetadata(call.parsed().field("type"), Use.TYPE);
            RowValue function = call.parsed().field("function");
            call(
                    call.parsed(),
                    function != null && function.parsed().node().isObject() ? function.parsed() : call.parsed(),
                    turn);
        }
    }

    private static void call(RowValue call, RowValue function, Turn turn) {
        RowValue name = function.field("name");
        if (name == null || !name.node().isTextual()) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NOT_TEXT,
                    function.location(),
                    "is not a function call",
                    "{\"name\": …, \"arguments\": {…}}, or a list of them");
        }
        RowValue arguments = function.field(ARGUMENT_KEYS);
        JsonNode values = arguments == null || arguments.isEmpty()
                ? JsonNodeFactory.instance.objectNode()
                : arguments.parsed().node();
        turn.addToolCall(
                new ToolCall(name.scalar(), values, turn.readIdentifier(call.field("id"), Use.CALL_ID)),
                name,
                arguments);
    }
}
