package org.steelworks.text.chat.sample;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.MessagePart;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ToolCall;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * Finds the parts of a conversation that no training sample contains in full. Whitespace is ignored. Not thread-safe.
 */
public final class TextCoverage {
    private final ChatRequest request;

    /**
     * The most non-whitespace characters of each message part found in any one sample, indexed by
     * {@link MessagePart#mark}.
     */
    private final int[] renderedChars;

    /** A message part that the template dropped fully or partly. For a tool call, the text is the function name. */
    public record Omitted(String role, MessagePart part, String text) {}

    /**
     * @param request the request as passed to the template, with fewer than {@link MessagePart#MAX_MESSAGES} messages
     */
    public TextCoverage(ChatRequest request) {
        this.request = request;
        this.renderedChars = new int[MessagePart.CONTENT.mark(request.messages().size())];
    }

    /** Adds a sample or a prompt. */
    public void add(MarkedText sample) {
        int[] counts = new int[renderedChars.length];
        String text = sample.toString();
        String marks = sample.marks();
        for (int offset = 0; offset < text.length(); offset++) {
            counts[marks.charAt(offset)] += isNonWhitespace(text.charAt(offset)) ? 1 : 0;
        }
        Arrays.setAll(renderedChars, mark -> Math.max(renderedChars[mark], counts[mark]));
    }

    public boolean omitsTools() {
        return request.tools() != null && renderedChars[MessagePart.TOOLS] == 0;
    }

    /** Whether a sample has any text of this kind of part. */
    public boolean has(MessagePart part) {
        return IntStream.range(0, request.messages().size()).anyMatch(index -> renderedChars[part.mark(index)] > 0);
    }

    /** The omitted contents, reasoning and calls. */
    public List<Omitted> omitted() {
        List<Omitted> omitted = new ArrayList<>();
        for (int index = 0; index < request.messages().size(); index++) {
            ChatMessage message = request.messages().get(index);
            Reasoning parts = message.reasoning().isEmpty()
                            && message.role().equals("assistant")
                            && message.content().contains(Reasoning.CLOSE)
                    ? Reasoning.split(message.content(), true)
                    : new Reasoning(message.reasoning(), message.content());
            if (renderedChars[MessagePart.CONTENT.mark(index)] < countNonWhitespace(parts.answer())) {
                omitted.add(new Omitted(message.role(), MessagePart.CONTENT, message.content()));
            }
            if (renderedChars[MessagePart.REASONING.mark(index)] < countNonWhitespace(parts.text())) {
                omitted.add(new Omitted(message.role(), MessagePart.REASONING, parts.text()));
            }
            int toolCallChars = 0;
            for (ToolCall call : message.calls()) {
                toolCallChars += countNonWhitespace(call.name()) + countNonWhitespace(call.arguments());
            }
            if (renderedChars[MessagePart.CALLS.mark(index)] < toolCallChars) {
                message.calls()
                        .forEach(call -> omitted.add(new Omitted(message.role(), MessagePart.CALLS, call.name())));
            }
        }
        return omitted;
    }

    private static int countNonWhitespace(JsonNode value) {
        int count = value.isTextual() ? countNonWhitespace(value.textValue()) : 0;
        for (JsonNode child : value) {
            count += countNonWhitespace(child);
        }
        for (Map.Entry<String, JsonNode> field : value.properties()) {
            count += countNonWhitespace(field.getKey());
        }
        return count;
    }

    private static int countNonWhitespace(String text) {
        int count = 0;
        for (int offset = 0; offset < text.length(); offset++) {
            count += isNonWhitespace(text.charAt(offset)) ? 1 : 0;
        }
        return count;
    }

    /** False for every character that Python's {@code strip} removes. */
    private static boolean isNonWhitespace(char c) {
        return c > ' ' && (c < 0x85 || (c > 0x85 && !Character.isSpaceChar(c)));
    }
}
