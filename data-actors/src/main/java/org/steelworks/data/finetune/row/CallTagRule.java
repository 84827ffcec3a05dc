package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.ToolCall;

/**
 * Finds the calls that an answer has as JSON between {@code <tool_call>} tags, as in the data sets of Hermes. Tags in
 * the reasoning, in Markdown code or in the middle of a sentence only talk about calls. The time is linear in the text.
 */
final class CallTagRule {
    static final String OPEN = "<tool_call>";
    static final String CLOSE = "</tool_call>";

    /** Matches an opening tag, a code fence, an inline code span, or a quoted or indented line after a blank one. */
    private static final Pattern MARKUP = Pattern.compile(
            OPEN + "|(?<fence>(?m:^)[ \\t]*+(?:`{3,}+(?![^`\\n]*+`)|~{3,}+))|(?<!`)(?<ticks>`++)[^`\\n]++\\k<ticks>"
                    + "|(?m:^)>.*+|\\n\\r?\\n(?: {4}|\\t).*+");

    /** Matches the start of a call in any common syntax. Some data sets have an escaped line break before it. */
    private static final Pattern CALL_START = Pattern.compile("\\s*+(?:\\\\n)?(?:[{\\[]|<function=)");

    private static final Pattern CALL_END = Pattern.compile("\\s*+" + CLOSE);
    private static final Pattern TAG = Pattern.compile(OPEN + "|" + CLOSE);
    private static final Pattern LINE_END = Pattern.compile("[ \\t\\r]*+(?:\\n|\\z|" + OPEN + ")");
    private static final Set<String> OTHER_KEYS = Set.of("name", "id", "type");

    /**
     * @param text the answer without its calls
     * @param problem why something that is written like a call remains in the text, or empty
     */
    record Result(String text, List<ToolCall> calls, String problem) {}

    private final String answer;
    private final char[] characters;
    private final Set<String> toolNames;
    private final boolean hasResult;
    private final List<String> texts = new ArrayList<>();
    private final List<ToolCall> calls = new ArrayList<>();
    private int textStart;
    private String problem = "";

    private CallTagRule(String answer, Set<String> toolNames, boolean hasResult) {
        this.answer = answer;
        this.characters = answer.toCharArray();
        this.toolNames = toolNames;
        this.hasResult = hasResult;
    }

    /** @param hasResult whether a tool's result follows, which shows that tags within a sentence are a call too */
    static Result split(String answer, Set<String> toolNames, boolean hasResult) {
        return answer.contains(OPEN)
                ? new CallTagRule(answer, toolNames, hasResult).split()
                : new Result(answer, List.of(), "");
    }

    private Result split() {
        Matcher markup = MARKUP.matcher(answer);
        String openFence = "";
        for (int from = endOfReasoning(); markup.find(from); ) {
            from = markup.end();
            if (markup.group("fence") != null) {
                String fence = markup.group("fence").strip();
                openFence = openFence.isEmpty() ? fence : fence.startsWith(openFence) ? "" : openFence;
            } else if (openFence.isEmpty() && markup.group().equals(OPEN) && matchEnd(CALL_START, from) >= 0) {
                from = readBlock(markup.start());
            }
        }
        if (!calls.isEmpty() && answer.indexOf(TextTools.RESULT_OPEN, textStart) >= 0) {
            // A message has its text before its calls, so the conclusion would precede the call.
            return new Result(answer, List.of(), "the result is in the same message");
        }
        addText(answer.length());
        return new Result(calls.isEmpty() ? answer : String.join("\n", texts), calls, problem);
    }

    private int endOfReasoning() {
        for (ReasoningTags tags : ReasoningTags.values()) {
            int close = answer.indexOf(tags.close());
            if (tags.areAtStartOf(answer) || (close >= 0 && !answer.contains(tags.open()))) {
                return close < 0 ? answer.length() : close;
            }
        }
        return 0;
    }

    /** Reads the block whose opening tag is at {@code start}, and returns where to continue. */
    private int readBlock(int start) {
        int body = start + OPEN.length();
        int jsonEnd = endOfJson(body);
        int end = jsonEnd < 0 ? -1 : matchEnd(CALL_END, jsonEnd);
        boolean isJson = end >= 0;
        if (!isJson) {
            Matcher next = TAG.matcher(answer);
            end = !next.find(body) ? answer.length() : next.group().equals(CLOSE) ? next.end() : next.start();
        }
        if (!hasResult && !startsLine(start) && matchEnd(LINE_END, end) < 0) {
            return end;
        }
        List<ToolCall> found = isJson ? callsIn(answer.substring(body, jsonEnd)) : List.of();
        Optional<String> unknown = found.stream()
                .map(ToolCall::name)
                .filter(name -> !toolNames.contains(name))
                .findFirst();
        if (found.isEmpty()) {
            problem = "the tags do not enclose valid JSON with a name and arguments";
        } else if (unknown.isPresent()) {
            problem = toolNames.isEmpty() ? "the row defines no tools" : "the row does not define the called tool";
        } else {
            addText(start);
            calls.addAll(found);
            textStart = end;
        }
        return end;
    }

    private void addText(int end) {
        String text = answer.substring(textStart, end).strip();
        if (!text.isEmpty()) {
            texts.add(text);
        }
    }

    private boolean startsLine(int position) {
        int before = position;
        while (before > 0 && (characters[before - 1] == ' ' || characters[before - 1] == '\t')) {
            before--;
        }
        return before == textStart || characters[before - 1] == '\n';
    }

    private int matchEnd(Pattern pattern, int from) {
        Matcher matcher = pattern.matcher(answer).region(from, answer.length());
        return matcher.lookingAt() ? matcher.end() : -1;
    }

    /** Returns the position after a JSON value, or -1. A string in it may contain the closing tag. */
    private int endOfJson(int from) {
        try (JsonParser parser = RecordParser.json().createParser(characters, from, characters.length - from)) {
            parser.nextToken();
            parser.skipChildren();
            return from + (int) parser.currentLocation().getCharOffset();
        } catch (IOException notJson) {
            return -1;
        }
    }

    /** Returns the calls of an object or a list, or none if any part is something else. */
    private static List<ToolCall> callsIn(String json) {
        JsonNode value = CellLiteral.parse(json);
        if (value == null) {
            return List.of();
        }
        List<ToolCall> found = new ArrayList<>();
        for (JsonNode call : value.isArray() ? value : List.of(value)) {
            List<JsonNode> arguments = new ArrayList<>();
            for (Map.Entry<String, JsonNode> field : call.properties()) {
                if (MessageReader.ARGUMENT_KEYS.contains(field.getKey())) {
                    arguments.add(RowValue.of(field.getValue()).parsed().node());
                } else if (!OTHER_KEYS.contains(field.getKey())) {
                    return List.of();
                }
            }
            JsonNode values = arguments.isEmpty() || arguments.get(0).isNull()
                    ? JsonNodeFactory.instance.objectNode()
                    : arguments.get(0);
            if (!call.path("name").isTextual() || arguments.size() > 1 || !values.isObject()) {
                return List.of();
            }
            found.add(new ToolCall(
                    call.get("name").textValue(), values, call.path("id").asText("")));
        }
        return found;
    }
}
