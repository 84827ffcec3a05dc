package org.steelworks.text.chat.sample;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRenderer;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.MessagePart;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * Splits a chat template's rendering of one assistant turn into a prompt and a training target. The prompt is identical
 * to the one that inference builds from the earlier messages. The target is the turn rendered as the last message, up
 * to and including the end token. Reasoning that the template strips is restored, and any prefix already in the prompt
 * is removed. Has no side effects.
 */
final class AnswerRule {
    private static final String OPEN = Reasoning.OPEN;
    private static final String CLOSE = Reasoning.CLOSE;

    /**
     * Matches the opening think tag, the closing tag, or both at the end of a generation prompt. Otherwise it matches
     * the empty string at the end.
     */
    private static final Pattern PROMPT_BLOCK = Pattern.compile("(?:" + OPEN + "\\s*+)?(?:" + CLOSE + "\\s*+)?\\z");

    private static final Pattern EMPTY_BLOCK = Pattern.compile("\\s*+(?:" + OPEN + "\\s*+)?" + CLOSE + "\\s*+");
    private static final Pattern OPENING = Pattern.compile("\\s*+" + OPEN + "\\s*+");

    private final ChatRenderer renderer;

    /** @param trailer the template's text after the end token, such as a line feed */
    record Answer(MarkedText prompt, MarkedText target, MarkedText trailer) {
        /**
         * Returns the prompt followed by the target. A later turn can share this turn's sample only if its prompt
         * starts with this text.
         */
        String text() {
            return prompt.toString() + target;
        }
    }

    AnswerRule(ChatRenderer renderer) {
        this.renderer = renderer;
    }

    /**
     * @param request the request, adapted to the template
     * @param index the message index of the assistant turn
     * @throws UnlearnableAnswer if the rendered turn cannot be split into prompt and target
     */
    Answer derive(ChatRequest request, int index) {
        return new Derivation(request, index).answer();
    }

    /** The position after the last character of a message, or 0. */
    private static int endOf(MarkedText text, int message) {
        int end = text.length();
        while (end > 0 && MessagePart.message(text.marks().charAt(end - 1)) != message) {
            end--;
        }
        return end;
    }

    private static MarkedText withoutLeading(Pattern pattern, MarkedText text) {
        Matcher start = pattern.matcher(text.toString());
        return start.lookingAt() ? text.from(start.end()) : text;
    }

    private static int skipBlanks(MarkedText text, int from) {
        int at = from;
        while (at < text.length() && Character.isWhitespace(text.toString().charAt(at))) {
            at++;
        }
        return at;
    }

    private final class Derivation {
        private final ChatRequest request;
        private final int index;
        private final MarkedText prompt;

        /**
         * The template text that follows the last message content in the prompt. It consists of the assistant header
         * ({@link #header}) and any prefilled think tags ({@link #block}).
         */
        private final MarkedText tail;

        private final String header;
        private final String block;

        Derivation(ChatRequest request, int index) {
            this.request = request;
            this.index = index;
            this.prompt = render(request.messages().subList(0, index), true);
            this.tail = prompt.from(prompt.endOfMessages());
            Matcher found = PROMPT_BLOCK.matcher(tail.toString());
            int start = tail.toString().contains("think>") && found.find() ? found.start() : tail.length();
            this.header = tail.toString().substring(0, start);
            this.block = tail.toString().substring(start);
        }

        Answer answer() {
            ChatMessage message = request.messages().get(index);
            MarkedText rest = block.contains(CLOSE) ? afterClosedBlock(message) : afterOpening(withReasoning(message));
            int end = end(rest);
            return new Answer(prompt, rest.substring(0, end), rest.from(end));
        }

        private MarkedText render(List<ChatMessage> messages, boolean isPrompt) {
            return renderer.forTraining(new ChatRequest(messages, request.tools(), request.options()), isPrompt);
        }

        /** Renders a message as the last turn, and returns the text after the assistant header. */
        private MarkedText turn(ChatMessage message) {
            List<ChatMessage> messages = new ArrayList<>(request.messages().subList(0, index));
            messages.add(message);
            MarkedText all = render(messages, false);
            int start = prompt.length() - block.length();
            if (all.toString().regionMatches(0, prompt.toString(), 0, start)) {
                return all.from(start);
            }
            // The template renders earlier messages differently once the answer follows them.
            MarkedText rest = all.from(endOfContext(all));
            if (!rest.toString().startsWith(header)) {
                throw new UnlearnableAnswer("the answer does not continue its prompt", tail, rest);
            }
            return rest.from(header.length());
        }

        private int endOfContext(MarkedText all) {
            int end = 0;
            for (int at = 0;
                    at < all.length() && MessagePart.message(all.marks().charAt(at)) != index;
                    at++) {
                end = all.marks().charAt(at) == MarkedText.TEMPLATE ? end : at + 1;
            }
            return end;
        }

        /**
         * Renders the turn without reasoning. The prompt has already closed the think block, so the model cannot
         * generate any.
         */
        private MarkedText afterClosedBlock(ChatMessage message) {
            String content = message.content();
            MarkedText turn = turn(message.withReasoning("")
                    .withContent(
                            content.contains(CLOSE)
                                    ? Reasoning.split(content, true).answer()
                                    : content));
            return turn.toString().startsWith(block) ? turn.from(block.length()) : withoutLeading(EMPTY_BLOCK, turn);
        }

        /**
         * Renders the turn with its reasoning. Tries the message as given, then with the reasoning inlined in its
         * content. If the template drops the reasoning in both cases, the think block is reinserted.
         */
        private MarkedText withReasoning(ChatMessage message) {
            MarkedText turn = turn(message);
            if (has(turn, MessagePart.REASONING)) {
                return turn;
            }
            if (!message.reasoning().isEmpty()) {
                return withReasoning(message.withInlineReasoning());
            }
            int close = message.content().indexOf(CLOSE);
            if (close < 0
                    || (turn.toString().contains(CLOSE)
                            && Reasoning.split(message.content(), true).text().isEmpty())) {
                return turn;
            }
            MarkedText content = MessagePart.content(message, index);
            int end = close + CLOSE.length();
            int start = startOfText(turn);
            MarkedText answer = withoutLeading(EMPTY_BLOCK, turn.from(start));
            return MarkedText.joined(List.of(
                    turn.substring(0, start),
                    content.substring(0, end),
                    MarkedText.of(message.content().substring(end, skipBlanks(content, end))),
                    answer.from(skipBlanks(answer, 0))));
        }

        /**
         * The length of the prefix that the template writes before every answer's text, such as a space or a role that
         * the prompt lacks.
         */
        private int startOfText(MarkedText turn) {
            if (!block.isEmpty()) {
                return 0;
            }
            MarkedText plain = turn(new ChatMessage("assistant", "."));
            String prefix =
                    plain.toString().substring(0, Math.max(0, plain.marks().indexOf(MessagePart.CONTENT.mark(index))));
            return turn.toString().startsWith(prefix) && !prefix.contains(CLOSE) ? prefix.length() : 0;
        }

        private boolean has(MarkedText turn, MessagePart part) {
            return turn.marks().indexOf(part.mark(index)) >= 0;
        }

        /**
         * Removes the opening think tag from the turn if the prompt already has it. The target must then close the
         * block, even if the example has no reasoning.
         */
        private MarkedText afterOpening(MarkedText turn) {
            if (block.isEmpty()) {
                return turn;
            }
            MarkedText rest =
                    turn.toString().startsWith(block) ? turn.from(block.length()) : withoutLeading(OPENING, turn);
            int close = rest.toString().indexOf(CLOSE);
            if (close >= 0) {
                return rest.substring(0, close).plus(MarkedText.of(CLOSE)).plus(rest.from(close + CLOSE.length()));
            }
            return rest.length() < turn.length()
                    ? rest
                    : MarkedText.of(block.endsWith("\n") ? "\n" + CLOSE + "\n\n" : CLOSE)
                            .plus(rest);
        }

        /**
         * Returns the offset after the end token. Some templates end a tool call with a different token than a normal
         * response.
         */
        private int end(MarkedText rest) {
            int answerEnd = endOf(rest, index);
            if (!has(rest, MessagePart.CONTENT) && !has(rest, MessagePart.CALLS) && !isOnlyReasoning()) {
                throw unlearnable("the template omits the answer", rest);
            }
            List<MatchResult> tokens = renderer.tokens().ofTemplate(rest, 0, rest.length());
            for (MatchResult token : tokens) {
                if (token.group().equals(renderer.endToken())) {
                    if (token.start() < answerEnd) {
                        throw unlearnable("generation would stop at " + token.group() + " inside the answer", rest);
                    }
                    return token.end();
                }
            }
            int end = tokens.isEmpty() ? 0 : tokens.get(tokens.size() - 1).end();
            if (end == 0 || skipBlanks(rest, end) < rest.length()) {
                throw unlearnable("the answer has no end token", rest);
            }
            return end;
        }

        private boolean isOnlyReasoning() {
            String text = request.messages().get(index).text();
            return Reasoning.split(text, text.contains(CLOSE)).answer().isBlank();
        }

        private UnlearnableAnswer unlearnable(String reason, MarkedText rest) {
            return new UnlearnableAnswer(reason, tail, tail.plus(rest));
        }
    }
}
