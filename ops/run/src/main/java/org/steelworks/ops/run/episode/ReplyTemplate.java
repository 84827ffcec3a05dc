package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.regex.MatchResult;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRenderer;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.MessagePart;
import org.steelworks.text.chat.ToolCall;
import org.steelworks.text.chat.sample.PieceEncoder;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Finds the tokens between two turns of the model. It renders the prompt, a dummy turn and the replies, and cuts after
 * the turn's end token. Subtracting a shorter rendering would be wrong, because many templates write the last turn
 * differently from earlier ones.
 */
final class ReplyTemplate {
    private static final String ANSWER = "Dummy answer.";
    private static final String THOUGHT = "Dummy thought.";

    private final ChatPrompt chat;
    private final ChatRenderer renderer;
    private final PieceEncoder encoder;

    /** The end tokens of the last answer and of an earlier one. They differ for OLMo 3. Gemma 4 has one for calls. */
    private final List<String> endTokens;

    /** @param opensReasoning whether the next turn starts inside a reasoning block */
    @SuppressWarnings("ArrayRecordComponent")
    record Encoded(int[] ids, boolean opensReasoning) {}

    ReplyTemplate(ChatPrompt chat, Tokenizer tokenizer) {
        this.chat = chat;
        this.renderer = chat.renderer();
        this.encoder = new PieceEncoder(text -> tokenizer.encodeChat(text, renderer.tokens()), renderer.tokens());
        this.endTokens = List.of(renderer.endToken(), endOfEarlierAnswer(chat), renderer.callEndToken());
    }

    private static String endOfEarlierAnswer(ChatPrompt chat) {
        ChatMessage question = new ChatMessage("user", "Dummy question?");
        String text = chat.render(new ChatRequest(List.of(question, turn(List.of(), ""), question)))
                .toString();
        int answer = text.indexOf(ANSWER);
        return answer < 0 ? "" : chat.renderer().tokens().leadingSpecialToken(text.substring(answer + ANSWER.length()));
    }

    /**
     * Returns the IDs after the end token of a turn, up to the start of the next one.
     *
     * @param prompt the episode's start. A system message or the tools may change the generation prompt
     * @param calls the turn's calls, whose arguments do not matter
     * @throws RefusedConversation if the template cannot render the replies
     */
    Encoded encode(ChatRequest prompt, List<ToolCall> calls, List<ChatMessage> replies) {
        try {
            return encode(prompt, turn(calls, ""), replies);
        } catch (RefusedConversation e) {
            if (calls.size() < 2) {
                throw e;
            }
            // Llama 3 can write several calls, but its template accepts only one.
            return encode(prompt, turn(calls.subList(0, 1), ""), replies);
        }
    }

    private Encoded encode(ChatRequest prompt, ChatMessage turn, List<ChatMessage> replies) {
        MarkedText text = LiteralText.restore(chat.render(extended(prompt, turn, replies)));
        int index = renderer.adapt(extended(prompt, turn, List.of())).messages().size() - 1;
        int start = firstPosition(text, 0, message -> message == index);
        int reply = firstPosition(text, start, message -> message > index);
        MatchResult end = renderer.tokens().templateTokensIn(text, start, reply).stream()
                .filter(token -> endTokens.contains(token.group()))
                .findFirst()
                .orElseThrow(() -> new RefusedConversation("it writes no end token between an answer and its reply"));
        return new Encoded(encoder.encode(text, end.end(), text.length()).ids(), EpisodeTemplate.opensReasoning(text));
    }

    /** Returns the first position of a matching message's text, or the text's length. */
    private static int firstPosition(MarkedText text, int from, IntPredicate matches) {
        return IntStream.range(from, text.length())
                .filter(at -> matches.test(MessagePart.message(text.marks().charAt(at))))
                .findFirst()
                .orElse(text.length());
    }

    /**
     * Whether the template changes the prompt or drops the turn's reasoning once a reply follows. A server then shows
     * the model another context than an episode does.
     */
    boolean rewritesEarlierTurns(ChatRequest prompt, List<ToolCall> calls, ChatMessage reply, boolean hasReasoning) {
        ChatMessage turn = turn(calls.stream().limit(1).toList(), hasReasoning ? THOUGHT : "");
        // A client sends the reasoning back as it got it: in its own field, or in the text.
        return Stream.of(turn, turn.withInlineReasoning())
                .map(form -> chat.render(extended(prompt, form, List.of(reply))).toString())
                .noneMatch(
                        later -> later.startsWith(chat.render(prompt).toString().stripTrailing())
                                && later.contains(turn.reasoning()));
    }

    private static ChatMessage turn(List<ToolCall> calls, String reasoning) {
        return new ChatMessage(
                "assistant",
                calls.isEmpty() ? ANSWER : "",
                calls.stream()
                        .map(call -> new ToolCall(call.name(), JsonNodeFactory.instance.objectNode(), call.id()))
                        .toList(),
                reasoning,
                "",
                "");
    }

    private static ChatRequest extended(ChatRequest prompt, ChatMessage turn, List<ChatMessage> replies) {
        List<ChatMessage> messages = new ArrayList<>(prompt.messages());
        messages.add(turn);
        messages.addAll(replies);
        return new ChatRequest(messages, prompt.tools(), prompt.options());
    }
}
