package org.steelworks.text.chat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The turns of a conversation in a JSON record, in any of the forms in which people keep them: a list of messages (ShareGPT,
 * OpenAI and their relatives), or a question with its answer (Alpaca, prompt and completion, question and answer), with
 * system text, tools and history. Who wants texts gets every turn that has one, in its order ({@link #of}); who learns to answer
 * gets the conversation as it was meant, or is told what is wrong with it ({@link #exactly}).
 */
public final class Turns {
    private static final List<String> LISTS = List.of(
            "messages", "conversations", "conversation", "dialog", "dialogue", "dialogs", "turns", "chat", "对话");
    private static final List<String> QUESTIONS =
            List.of("instruction", "prompt", "question", "query", "human", "user", "problem", "指令", "问题", "提问", "问");
    private static final List<String> INPUTS = List.of("input", "context", "输入");
    private static final List<String> ANSWERS = List.of(
            "output",
            "response",
            "completion",
            "answer",
            "assistant",
            "target",
            "reply",
            "chosen",
            "solution",
            "bot",
            "gpt",
            "输出",
            "回答",
            "答案",
            "答");
    /** Where nothing else asks: forums have the question there. */
    private static final List<String> TITLES = List.of("title", "标题");

    private static final List<String> SYSTEMS = List.of("system", "system_prompt", "系统");
    private static final List<String> TOOLS = List.of("tools", "functions");
    private static final List<String> CALLS = List.of("tool_calls", "function_call");
    /** Speakers whose text is a call. */
    private static final Set<String> CALLERS = Set.of("function_call", "tool_call");

    private static final JsonMapper JSON = new JsonMapper();
    private static final List<String> HISTORY = List.of("history");
    private static final List<String> ROLES = List.of("role", "from", "speaker", "author", "角色");
    private static final List<String> CONTENTS = List.of("content", "value", "text", "message", "utterance", "内容");

    private static final Map<String, Set<String>> SPEAKERS = Map.of(
            "user", Set.of("user", "human", "prompter", "question", "customer", "client", "instruction", "用户", "人类"),
            "assistant",
                    Set.of(
                            "assistant",
                            "gpt",
                            "bot",
                            "chatgpt",
                            "model",
                            "ai",
                            "answer",
                            "agent",
                            "function_call",
                            "tool_call",
                            "助手",
                            "机器人"),
            "system", Set.of("system", "developer", "系统"),
            "tool", Set.of("tool", "function", "observation", "function_response", "tool_response", "ipython"));

    private final List<ChatMessage> messages = new ArrayList<>();
    /** Whether a turn that is not as it should be is told, not made the best of. */
    private final boolean exact;

    private Talk.Form form = Talk.Form.FIELDS;

    private Turns(boolean exact) {
        this.exact = exact;
    }

    /** The turns with text; empty where the record is no conversation, and a list without turns where none has text. */
    public static Optional<List<ChatMessage>> of(PlainKeys record) {
        JsonNode list = record.first(LISTS);
        JsonNode question = record.first(QUESTIONS);
        JsonNode input = record.first(INPUTS);
        JsonNode answer = record.first(ANSWERS);
        if (question == null && input == null && answer != null) {
            question = record.first(TITLES);
        }
        boolean pair = (question != null || input != null) && (answer != null || record.hasAny(ANSWERS));
        if (list == null && !pair && !record.hasAny(LISTS)) {
            return Optional.empty();
        }
        Turns turns = new Turns(false);
        turns.system(record);
        turns.all(record.first(HISTORY), "");
        if (list != null) {
            turns.all(list, "");
        } else {
            turns.question(question, input, "");
            turns.part("assistant", answer, "");
        }
        return Optional.of(List.copyOf(turns.messages));
    }

    /**
     * The conversation as it was meant: all speakers known, all contents texts, none of them empty, an answer where the record has
     * fields for question and answer.
     *
     * @param form the one that counts where the record has several; null for a list, if there is one
     * @throws WrongTurn where it is none
     */
    public static Talk exactly(PlainKeys record, Talk.Form form) {
        PlainKeys counting = form == null ? record : record.without(form == Talk.Form.FIELDS ? LISTS : QUESTIONS);
        Turns turns = new Turns(true);
        boolean isList = turns.begin(counting);
        if (!isList) {
            if (counting.first(ANSWERS) == null) {
                throw new WrongTurn(
                        WrongTurn.Cause.NO_ANSWER,
                        "the record",
                        "has no answer among its fields" + named(record),
                        "a text in output, response or answer");
            }
            turns.part("assistant", counting.first(ANSWERS), counting.nameOf(ANSWERS));
        }
        return turns.talk(record);
    }

    /**
     * The conversation up to where the assistant is to speak; an answer in a field of its own does not count.
     *
     * @throws WrongTurn as {@link #exactly}
     */
    public static Talk prompt(PlainKeys record, Talk.Form form) {
        PlainKeys counting = form == null ? record : record.without(form == Talk.Form.FIELDS ? LISTS : QUESTIONS);
        Turns turns = new Turns(true);
        turns.begin(counting);
        return turns.talk(record);
    }

    /**
     * An answer that stands alone: a text, a message, or a list of messages.
     *
     * @param field its name, for messages
     * @throws WrongTurn as {@link #exactly}
     */
    public static List<ChatMessage> answer(JsonNode value, String field) {
        Turns turns = new Turns(true);
        turns.part("assistant", value, field);
        return List.copyOf(turns.messages);
    }

    /** Whether a record has a question, or a list of turns. */
    public static boolean isAsked(PlainKeys record) {
        return record.first(LISTS) != null || record.first(QUESTIONS) != null || record.first(INPUTS) != null;
    }

    /** Reads all but an answer that has a field of its own; false where there is none such. */
    private boolean begin(PlainKeys record) {
        JsonNode list = record.first(LISTS);
        JsonNode question = record.first(QUESTIONS);
        JsonNode input = record.first(INPUTS);
        if (list == null && question == null && input == null) {
            throw new WrongTurn(
                    WrongTurn.Cause.NO_CONVERSATION,
                    "the record",
                    "has no conversation among its fields" + named(record),
                    "messages, conversations, or instruction with output");
        }
        String system = text(record.first(SYSTEMS), record.nameOf(SYSTEMS));
        add("system", system, record.nameOf(SYSTEMS));
        if (record.first(HISTORY) != null) {
            all(record.first(HISTORY), record.nameOf(HISTORY));
        }
        if (list != null) {
            all(list, record.nameOf(LISTS));
        } else {
            form = Talk.Form.FIELDS;
            question(question, input, record.nameOf(question == null ? INPUTS : QUESTIONS));
        }
        return list != null;
    }

    private Talk talk(PlainKeys record) {
        JsonNode tools = json(record.first(TOOLS));
        return new Talk(messages, tools == null || (tools.isEmpty() && !tools.isTextual()) ? null : tools, form);
    }

    private static String named(PlainKeys record) {
        List<String> names = record.names();
        return names.isEmpty() ? "" : " (" + String.join(", ", names) + ")";
    }

    /** Whether a question, an answer or messages are usually in a field of that plain name. */
    public static boolean isKnown(String plainName) {
        return LISTS.contains(plainName) || QUESTIONS.contains(plainName) || ANSWERS.contains(plainName);
    }

    private void system(PlainKeys record) {
        String system = text(record.first(SYSTEMS), "");
        JsonNode tools = record.first(TOOLS);
        String named =
                tools == null ? "" : tools.isTextual() ? tools.textValue() : tools.isEmpty() ? "" : tools.toString();
        add("system", system + (system.isBlank() || named.isBlank() ? "" : "\n\n") + named, "");
    }

    /** An Alpaca record's input belongs to its instruction. */
    private void question(JsonNode question, JsonNode input, String place) {
        if (question != null && question.isArray()) {
            all(question, place);
            if (input != null) {
                part("user", input, "input");
            }
            return;
        }
        String asked = text(question, place);
        String with = text(input, "input");
        add("user", asked + (asked.isBlank() || with.isBlank() ? "" : "\n") + with, place);
    }

    /** A text, or messages of their own. */
    private void part(String role, JsonNode value, String place) {
        if (value != null
                && value.isArray()
                && value.size() > 0
                && value.get(0).isObject()
                && isMessage(value.get(0))) {
            all(value, place);
        } else if (exact && value != null && value.isObject() && isMessage(value)) {
            message(PlainKeys.of(value), 1, place);
        } else {
            add(role, text(value, place), place);
        }
    }

    private static boolean isMessage(JsonNode value) {
        return PlainKeys.of(value).hasAny(ROLES);
    }

    /** Messages; items without a speaker are by turns those of user and assistant. */
    private void all(JsonNode given, String place) {
        JsonNode list = exact ? json(given) : given;
        if (list == null) {
            return;
        }
        if (!list.isArray()) {
            if (exact) {
                throw new WrongTurn(WrongTurn.Cause.NO_CONVERSATION, place, "is " + kind(list), "a list of messages");
            }
            add("user", text(list, place), place);
            return;
        }
        int number = 0;
        for (JsonNode item : list) {
            String at = exact ? place + "[" + number + "]" : place;
            if (item.isArray()) {
                // A question with its answer, as histories have them.
                all(item, at);
            } else if (item.isObject()) {
                message(PlainKeys.of(item), number, at);
            } else {
                add(number % 2 == 0 ? "user" : "assistant", text(item, at), at);
            }
            number++;
        }
    }

    private void message(PlainKeys item, int number, String place) {
        JsonNode role = item.first(ROLES);
        JsonNode content = item.first(CONTENTS);
        if (exact && (role != null || content != null)) {
            exactMessage(item, role, content, place);
            return;
        }
        if (role != null || content != null) {
            String speaker = role == null ? "" : role(text(role, place));
            add(speaker.isEmpty() ? number % 2 == 0 ? "user" : "assistant" : speaker, text(content, place), place);
            return;
        }
        question(item.first(QUESTIONS), item.first(INPUTS), exact ? place + "." + item.nameOf(QUESTIONS) : place);
        part("assistant", item.first(ANSWERS), exact ? place + "." + item.nameOf(ANSWERS) : place);
    }

    private void exactMessage(PlainKeys item, JsonNode role, JsonNode content, String place) {
        String field = place + "." + item.nameOf(ROLES);
        String said = role == null || !role.isTextual() ? "" : role.textValue();
        String speaker = role(said);
        if (!SPEAKERS.containsKey(speaker)) {
            throw new WrongTurn(
                    WrongTurn.Cause.UNKNOWN_ROLE,
                    field,
                    role == null ? "is missing" : "is " + role,
                    "system, user, assistant or tool");
        }
        form = item.nameOf(ROLES).equals("from") ? Talk.Form.SPEAKERS : Talk.Form.ROLES;
        String where = place + "." + item.nameOf(CONTENTS);
        if (CALLERS.contains(PlainKeys.plain(said))) {
            say(new ChatMessage(speaker, "", calls(content, where)), where);
            return;
        }
        JsonNode calls = item.first(CALLS);
        String text = text(content, where);
        if (calls != null && !calls.isEmpty()) {
            say(new ChatMessage(speaker, text, calls(calls, place + "." + item.nameOf(CALLS))), where);
        } else if (speaker.equals("tool")) {
            say(new ChatMessage(speaker, text), where);
        } else {
            add(speaker, text, where);
        }
    }

    /** One call or a list of them, also as text; each with its function, or in place of it. */
    private static List<ToolCall> calls(JsonNode given, String place) {
        JsonNode value = json(given);
        List<ToolCall> calls = new ArrayList<>();
        for (JsonNode call : value != null && value.isArray() ? value : List.of(value == null ? given : value)) {
            JsonNode function = call.path("function").isObject() ? call.path("function") : call;
            JsonNode name = function.path("name");
            if (!name.isTextual()) {
                throw new WrongTurn(
                        WrongTurn.Cause.NOT_TEXT,
                        place,
                        "is no call of a function",
                        "{\"name\": …, \"arguments\": {…}}, or a list of them");
            }
            JsonNode arguments = function.has("arguments") ? function.get("arguments") : function.path("parameters");
            calls.add(new ToolCall(
                    name.textValue(),
                    arguments.isMissingNode() || arguments.isNull() ? JSON.createObjectNode() : json(arguments)));
        }
        return calls;
    }

    /** What a text holds that is JSON, as cells of tables have lists; any other value as it is. */
    private static JsonNode json(JsonNode value) {
        if (value == null
                || !value.isTextual()
                || !value.textValue().stripLeading().matches("(?s)[\\[{].*")) {
            return value;
        }
        try {
            return JSON.readTree(value.textValue());
        } catch (JsonProcessingException e) {
            return value;
        }
    }

    private static String kind(JsonNode value) {
        if (value.isNull()) {
            return "null";
        }
        String name = value.getNodeType() == JsonNodeType.STRING
                ? "text"
                : value.getNodeType().name().toLowerCase(Locale.ROOT);
        return (name.matches("[aeiou].*") ? "an " : "a ") + name;
    }

    private static String role(String named) {
        String plain = PlainKeys.plain(named).replace('\n', ' ').replaceFirst("[.:。]+$", "");
        return SPEAKERS.entrySet().stream()
                .filter(speaker -> speaker.getValue().contains(plain))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(plain);
    }

    private void add(String role, String content, String place) {
        if (!content.isBlank()) {
            say(new ChatMessage(role, content), place);
        } else if (exact && !role.equals("system")) {
            throw new WrongTurn(
                    WrongTurn.Cause.EMPTY,
                    place,
                    "is empty",
                    role.equals("assistant") ? "the text of an answer" : "the text of a message");
        }
    }

    private void say(ChatMessage message, String place) {
        boolean goesOn = exact && message.role().equals("assistant") && !messages.isEmpty();
        if (goesOn && messages.get(messages.size() - 1).role().equals("assistant")) {
            throw new WrongTurn(
                    WrongTurn.Cause.TWO_ANSWERS,
                    place,
                    "is an answer that follows an answer",
                    "a question between them, or one answer");
        }
        messages.add(message);
    }

    private String text(JsonNode value, String place) {
        if (!exact) {
            return text(value);
        }
        if (value == null || value.isNull()) {
            return "";
        }
        if (value.isTextual()) {
            return encodable(value.textValue(), place);
        }
        if (!value.isArray()) {
            throw new WrongTurn(WrongTurn.Cause.NOT_TEXT, place, "is " + kind(value), "a text");
        }
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < value.size(); i++) {
            JsonNode part = value.get(i);
            JsonNode text = part.isObject() ? part.path("text") : part;
            if (!text.isTextual()) {
                throw new WrongTurn(
                        WrongTurn.Cause.NOT_TEXT,
                        place + "[" + i + "]",
                        part.has("type") ? "is of type " + part.get("type") : "is " + kind(part),
                        "a part of type \"text\"");
            }
            all.append(encodable(text.textValue(), place));
        }
        return all.toString();
    }

    private static String encodable(String text, String place) {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new WrongTurn(
                    WrongTurn.Cause.NOT_TEXT, place, "holds half of a surrogate pair", "characters that UTF-8 has");
        }
        return text;
    }

    /** The text of a value: a string, the texts in a list of parts, a number as it is written. */
    private static String text(JsonNode value) {
        if (value == null || value.isNull() || value.isBoolean()) {
            return "";
        }
        if (value.isTextual()) {
            return value.textValue();
        }
        if (value.isArray()) {
            StringBuilder all = new StringBuilder();
            for (JsonNode part : value) {
                String text = text(part);
                all.append(all.isEmpty() || text.isEmpty() ? "" : "\n").append(text);
            }
            return all.toString();
        }
        return value.isObject() ? text(PlainKeys.of(value).first(CONTENTS)) : value.asText();
    }
}
