package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.chat.CallOptions;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.MessageJson;
import org.steelworks.text.chat.ParsedAnswer;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.ToolCall;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;

/** One episode in a chat template. Not thread-safe. */
final class ChatConversation implements EpisodeFormat.Conversation {
    private final EpisodeTemplate template;
    private final LiteralText literal;
    private final Runnable onRewrite;
    private final List<ChatMessage> messages;
    private final CallOptions callOptions;

    /** The start of the episode, in which the environment's text is protected. */
    private final ChatRequest start;

    private final int[] prompt;
    private boolean opensReasoning;
    private int callCount;
    private int turnCount;
    /** The last token of the latest turn, or -1. */
    private int turnEnd = -1;

    /**
     * @param onRewrite called if the template would change the first turn or the prompt once a reply follows
     * @throws RefusedConversation if the template rejects the messages
     */
    ChatConversation(
            EpisodeTemplate template,
            LiteralText literal,
            List<ChatMessage> rowMessages,
            Environment.Opening opening,
            Runnable onRewrite) {
        this.template = template;
        this.literal = literal;
        this.onRewrite = onRewrite;
        this.messages = withObservation(rowMessages, LiteralText.valid(opening.observation()));
        this.callOptions = callOptions(template.chat(), opening.tools());
        this.start = template.chat()
                .request(new ParsedConversation(
                        withObservation(rowMessages, literal.protect(opening.observation())),
                        opening.tools().isEmpty() ? null : literal.protect(opening.tools()),
                        ParsedConversation.Form.ROLES));
        MarkedText rendered = template.chat().render(start);
        this.prompt = template.promptIds(rendered);
        this.opensReasoning = EpisodeTemplate.opensReasoning(rendered);
    }

    /** The observation joins a last user message, because many templates reject two in a row. */
    private static List<ChatMessage> withObservation(List<ChatMessage> rowMessages, String observation) {
        List<ChatMessage> all = new ArrayList<>(rowMessages);
        int last = all.size() - 1;
        if (observation.isBlank()) {
            return all;
        }
        if (last >= 0 && all.get(last).role().equals("user")) {
            all.set(last, all.get(last).withContent(all.get(last).content() + "\n\n" + observation));
        } else {
            all.add(new ChatMessage("user", observation));
        }
        return all;
    }

    private static CallOptions callOptions(ChatPrompt chat, ArrayNode tools) {
        if (tools.isEmpty()) {
            return CallOptions.NONE;
        }
        if (chat.toolCallFormats().isEmpty()) {
            throw new RewardFailed(
                    "the environment has tools, but the calls of this model's chat template cannot be parsed: choose a model with a supported call format, or set data.template to plain");
        }
        Map<String, JsonNode> schemas = new LinkedHashMap<>();
        tools.forEach(tool -> schemas.put(tool.at("/function/name").asText(), tool.at("/function/parameters")));
        return new CallOptions(chat.toolCallFormats(), schemas, Map.of(), true);
    }

    @Override
    public int[] prompt() {
        return prompt.clone();
    }

    @Override
    public ParsedAnswer addTurn(Answer turn) {
        String text = template.text(prompt, turn);
        ParsedAnswer parsed = ParsedAnswer.of(
                text, template.chat().reasoningTags(), opensReasoning, callOptions, turn.hasStopToken());
        // A template that shows IDs must repeat the model's own in the results.
        List<String> writtenIds =
                callOptions.formats().stream().anyMatch(format -> format.text().contains(CallFormat.ID_PLACEHOLDER))
                        ? CallFormat.idsIn(text)
                        : List.of();
        List<ToolCall> calls = new ArrayList<>();
        for (ParsedAnswer.Call call : parsed.calls()) {
            callCount++;
            String id = writtenIds.size() == parsed.calls().size()
                    ? writtenIds.get(calls.size())
                    : String.format(Locale.ROOT, "call%05d", callCount);
            calls.add(new ToolCall(call.name(), TextNode.valueOf(call.arguments()), id));
        }
        messages.add(new ChatMessage("assistant", parsed.content(), calls, parsed.reasoning(), "", ""));
        turnCount++;
        turnEnd = turn.ids().length == 0 ? -1 : turn.ids()[turn.ids().length - 1];
        return parsed;
    }

    @Override
    public int[] addReplies(List<String> replies) {
        ChatMessage turn = messages.get(messages.size() - 1);
        if (!turn.role().equals("assistant")
                || replies.size() != Math.max(1, turn.calls().size())) {
            throw new IllegalArgumentException(replies.size() + " replies cannot follow a message of the role "
                    + turn.role() + " with " + turn.calls().size() + " calls");
        }
        List<ToolCall> calls = turn.calls().stream()
                .map(call -> new ToolCall(literal.protect(call.name()), call.arguments(), call.id()))
                .toList();
        List<ChatMessage> shown =
                asMessages(calls, replies.stream().map(literal::protect).toList());
        try {
            ReplyTemplate.Encoded encoded = template.replies().encode(start, calls, shown);
            if (turnCount == 1
                    && template.replies()
                            .rewritesEarlierTurns(
                                    start,
                                    calls,
                                    shown.get(0),
                                    opensReasoning || !turn.reasoning().isEmpty())) {
                onRewrite.run();
            }
            messages.addAll(asMessages(
                    turn.calls(), replies.stream().map(LiteralText::valid).toList()));
            opensReasoning = encoded.opensReasoning();
            // The end token of calls also opens the first result, which needs it even if the model ended otherwise.
            IntStream missingOpening =
                    template.chat().callEndToken().stream().filter(id -> !calls.isEmpty() && id != turnEnd);
            return IntStream.concat(missingOpening, IntStream.of(encoded.ids())).toArray();
        } catch (RefusedConversation e) {
            throw ChatEpisodeFormat.refused("the environment's reply", e);
        }
    }

    /** Results have no name, as with OpenAI's client. The renderer adds it for a template that needs it. */
    private static List<ChatMessage> asMessages(List<ToolCall> calls, List<String> replies) {
        return calls.isEmpty()
                ? List.of(new ChatMessage("user", replies.get(0)))
                : IntStream.range(0, calls.size())
                        .mapToObj(i -> new ChatMessage(
                                "tool",
                                replies.get(i),
                                List.of(),
                                "",
                                calls.get(i).id(),
                                ""))
                        .toList();
    }

    @Override
    public ArrayNode messages() {
        return MessageJson.write(messages);
    }
}
