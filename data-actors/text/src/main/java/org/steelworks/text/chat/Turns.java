package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Extracts the turns of a conversation from a JSON record. It accepts message lists (ShareGPT, OpenAI and variants) and
 * question-answer pairs (Alpaca, prompt and completion, question and answer), with optional system prompt, tools and
 * history. All non-empty turns are kept in order. Fine-tuning uses the same field names.
 */
public final class Turns {
    public static final List<String> MESSAGE_LIST_FIELDS = List.of(
            "messages", "conversations", "conversation", "dialog", "dialogue", "dialogs", "turns", "chat", "对话");
    public static final List<String> QUESTION_FIELDS =
            List.of("instruction", "prompt", "question", "query", "human", "user", "problem", "指令", "问题", "提问", "问");
    public static final List<String> INPUT_FIELDS = List.of("input", "context", "输入");
    public static final List<String> ANSWER_FIELDS = List.of(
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
    /** Fallback question fields. Forum data has the question in the title. */
    private static final List<String> TITLE_FIELDS = List.of("title", "标题");

    public static final List<String> SYSTEM_FIELDS = List.of("system", "system_prompt", "系统");
    public static final List<String> TOOL_FIELDS = List.of("tools", "functions");
    public static final List<String> HISTORY_FIELDS = List.of("history");
    public static final List<String> ROLE_FIELDS = List.of("role", "from", "speaker", "author", "角色");
    public static final List<String> CONTENT_FIELDS = List.of("content", "value", "text", "message", "utterance", "内容");

    /** The fields in which rows and messages hold images, audio and video. */
    public static final List<String> MEDIA_FIELDS =
            List.of("image", "images", "image_url", "audio", "audios", "audio_url", "video", "videos", "video_url");

    private static final Map<String, Set<String>> ROLE_ALIASES = Map.of(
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

    private Turns() {}

    /**
     * Returns the non-empty turns, which may be an empty list. Returns an empty Optional if the record is not a
     * conversation.
     */
    public static Optional<List<ChatMessage>> of(NormalizedKeys record) {
        JsonNode list = record.first(MESSAGE_LIST_FIELDS);
        JsonNode question = record.first(QUESTION_FIELDS);
        JsonNode input = record.first(INPUT_FIELDS);
        JsonNode answer = record.first(ANSWER_FIELDS);
        if (question == null && input == null && answer != null) {
            question = record.first(TITLE_FIELDS);
        }
        boolean isQaPair = (question != null || input != null) && (answer != null || record.hasAny(ANSWER_FIELDS));
        if (list == null && !isQaPair && !record.hasAny(MESSAGE_LIST_FIELDS)) {
            return Optional.empty();
        }
        Turns turns = new Turns();
        turns.system(record);
        turns.addMessages(record.first(HISTORY_FIELDS));
        if (list != null) {
            turns.addMessages(list);
        } else {
            turns.question(question, input);
            turns.part("assistant", answer);
        }
        return Optional.of(List.copyOf(turns.messages));
    }

    /** Whether a field with this normalized name usually holds a question, an answer or messages. */
    public static boolean isKnownField(String normalizedName) {
        return MESSAGE_LIST_FIELDS.contains(normalizedName)
                || QUESTION_FIELDS.contains(normalizedName)
                || ANSWER_FIELDS.contains(normalizedName);
    }

    private void system(NormalizedKeys record) {
        String system = text(record.first(SYSTEM_FIELDS));
        JsonNode tools = record.first(TOOL_FIELDS);
        String toolsText =
                tools == null ? "" : tools.isTextual() ? tools.textValue() : tools.isEmpty() ? "" : tools.toString();
        add("system", system + (system.isBlank() || toolsText.isBlank() ? "" : "\n\n") + toolsText);
    }

    /** Adds the user turn. An Alpaca record's input is appended to its instruction. */
    private void question(JsonNode question, JsonNode input) {
        if (question != null && question.isArray()) {
            addMessages(question);
            if (input != null) {
                part("user", input);
            }
            return;
        }
        String questionText = text(question);
        String inputText = text(input);
        add("user", questionText + (questionText.isBlank() || inputText.isBlank() ? "" : "\n") + inputText);
    }

    /** Adds a field that holds either the text of one turn or a list of messages. */
    private void part(String role, JsonNode value) {
        if (value != null
                && value.isArray()
                && value.size() > 0
                && value.get(0).isObject()
                && isMessage(value.get(0))) {
            addMessages(value);
        } else {
            add(role, text(value));
        }
    }

    private static boolean isMessage(JsonNode value) {
        return NormalizedKeys.of(value).hasAny(ROLE_FIELDS);
    }

    /** Adds a list of messages. Items without a role alternate between user and assistant. */
    private void addMessages(JsonNode list) {
        if (list == null) {
            return;
        }
        if (!list.isArray()) {
            add("user", text(list));
            return;
        }
        int index = 0;
        for (JsonNode item : list) {
            if (item.isArray()) {
                // A [question, answer] pair, as used in history fields.
                addMessages(item);
            } else if (item.isObject()) {
                addMessage(NormalizedKeys.of(item), index);
            } else {
                add(index % 2 == 0 ? "user" : "assistant", text(item));
            }
            index++;
        }
    }

    private void addMessage(NormalizedKeys item, int index) {
        JsonNode role = item.first(ROLE_FIELDS);
        JsonNode content = item.first(CONTENT_FIELDS);
        if (role != null || content != null) {
            String speaker = role == null ? "" : role(text(role));
            add(speaker.isEmpty() ? index % 2 == 0 ? "user" : "assistant" : speaker, text(content));
            return;
        }
        question(item.first(QUESTION_FIELDS), item.first(INPUT_FIELDS));
        part("assistant", item.first(ANSWER_FIELDS));
    }

    /** Maps a speaker name to system, user, assistant or tool. Other names are only normalized. */
    public static String role(String name) {
        String normalized = NormalizedKeys.normalize(name).replace('\n', ' ').replaceFirst("[.:。]+$", "");
        return ROLE_ALIASES.entrySet().stream()
                .filter(speaker -> speaker.getValue().contains(normalized))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(normalized);
    }

    private void add(String role, String content) {
        if (!content.isBlank()) {
            messages.add(new ChatMessage(role, content));
        }
    }

    /** Converts a string, a number or a list of content parts to text. */
    private static String text(JsonNode value) {
        if (value == null || value.isNull() || value.isBoolean()) {
            return "";
        }
        if (value.isTextual()) {
            return value.textValue();
        }
        if (value.isArray()) {
            StringBuilder joined = new StringBuilder();
            for (JsonNode part : value) {
                String text = text(part);
                joined.append(joined.isEmpty() || text.isEmpty() ? "" : "\n").append(text);
            }
            return joined.toString();
        }
        return value.isObject() ? text(NormalizedKeys.of(value).first(CONTENT_FIELDS)) : value.asText();
    }
}
