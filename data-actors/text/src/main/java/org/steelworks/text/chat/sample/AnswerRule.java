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
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * Splits a chat template's rendering of one assistant turn into a prompt and a training target. The prompt is identical
 * to the one that inference builds from the earlier messages. The target is the turn rendered as the last message, up
 * to and including the end token. Reasoning that the template strips is restored, and any prefix already in the prompt
 * is removed. Has no side effects.
 */
final class AnswerRule {
    private static final String THINK_OPEN = Reasoning.OPEN;
    private static final String THINK_CLOSE = Reasoning.CLOSE;

    private static final Pattern EMPTY_THINK_BLOCK =
            Pattern.compile("\\s*+(?:" + THINK_OPEN + "\\s*+)?" + THINK_CLOSE + "\\s*+");
    private static final Pattern LEADING_THINK_OPEN = Pattern.compile("\\s*+" + THINK_OPEN + "\\s*+");

    private final ChatRenderer renderer;
    private final ReasoningTags tags;

    /**
     * Matches the opening think tag, the closing tag, or both at the end of a generation prompt. Otherwise it matches
     * the empty string at the end.
     */
    private final Pattern prefillPattern;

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
        this.tags = renderer.reasoningTags();
        this.prefillPattern = Pattern.compile(
                "(?:" + Pattern.quote(tags.open()) + "\\s*+)?(?:" + Pattern.quote(tags.close()) + "\\s*+)?\\z");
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

    private static int skipWhitespace(MarkedText text, int from) {
        int offset = from;
        while (offset < text.length() && Character.isWhitespace(text.toString().charAt(offset))) {
            offset++;
        }
        return offset;
    }

    private final class Derivation {
        private final ChatRequest request;
        private final int index;
        private final MarkedText prompt;

        /**
         * The template text that follows the last message content in the prompt. It consists of the assistant header
         * ({@link #assistantHeader}) and any prefilled think tags ({@link #thinkPrefill}).
         */
        private final MarkedText promptSuffix;

        private final String assistantHeader;
        private final String thinkPrefill;

        Derivation(ChatRequest request, int index) {
            this.request = request;
            this.index = index;
            this.prompt = render(request.messages().subList(0, index), true);
            this.promptSuffix = prompt.from(prompt.endOfMessages());
            Matcher prefillMatcher = prefillPattern.matcher(promptSuffix.toString());
            int start = prefillMatcher.find() ? prefillMatcher.start() : promptSuffix.length();
            this.assistantHeader = promptSuffix.toString().substring(0, start);
            this.thinkPrefill = promptSuffix.toString().substring(start);
        }

        Answer answer() {
            ChatMessage message = request.messages().get(index);
            boolean isChannel = tags == ReasoningTags.CHANNEL;
            boolean isOff = thinkPrefill.contains(tags.close())
                    || (isChannel && renderer.template().withholdsThinkToken(request.options()));
            MarkedText continuation = isOff
                    ? renderWithoutReasoning(message)
                    : isChannel ? renderInChannel(message) : continueThinkBlock(renderWithReasoning(message));
            int end = end(continuation);
            return new Answer(prompt, continuation.substring(0, end), continuation.from(end));
        }

        private MarkedText render(List<ChatMessage> messages, boolean addGenerationPrompt) {
            return renderer.renderForTraining(
                    new ChatRequest(messages, request.tools(), request.options()), addGenerationPrompt);
        }

        /** Renders a message as the last turn, and returns the text after the assistant header. */
        private MarkedText turn(ChatMessage message) {
            List<ChatMessage> messages = new ArrayList<>(request.messages().subList(0, index));
            messages.add(message);
            MarkedText rendered = render(messages, false);
            int start = prompt.length() - thinkPrefill.length();
            if (rendered.toString().regionMatches(0, prompt.toString(), 0, start)) {
                return rendered.from(start);
            }
            // The template renders earlier messages differently once the answer follows them.
            MarkedText continuation = rendered.from(endOfContext(rendered));
            if (!continuation.toString().startsWith(assistantHeader)) {
                throw new UnlearnableAnswer("the answer does not continue its prompt", promptSuffix, continuation);
            }
            return continuation.from(assistantHeader.length());
        }

        private int endOfContext(MarkedText rendered) {
            int end = 0;
            for (int offset = 0;
                    offset < rendered.length()
                            && MessagePart.message(rendered.marks().charAt(offset)) != index;
                    offset++) {
                end = rendered.marks().charAt(offset) == MarkedText.TEMPLATE ? end : offset + 1;
            }
            return end;
        }

        /**
         * Renders the turn without reasoning. The prompt has closed the think block or turned thinking off, so the
         * model generates none.
         */
        private MarkedText renderWithoutReasoning(ChatMessage message) {
            String content = message.content();
            MarkedText turn = turn(message.withReasoning("")
                    .withContent(
                            content.contains(THINK_CLOSE)
                                    ? Reasoning.split(content, true).answer()
                                    : content));
            return turn.toString().startsWith(thinkPrefill)
                    ? turn.from(thinkPrefill.length())
                    : withoutLeading(EMPTY_THINK_BLOCK, turn);
        }

        /**
         * Renders the turn with its reasoning. Tries the message as given, then with the reasoning inlined in its
         * content. If the template drops the reasoning in both cases, the think block is reinserted.
         */
        private MarkedText renderWithReasoning(ChatMessage message) {
            MarkedText turn = turn(message);
            if (has(turn, MessagePart.REASONING)) {
                return turn;
            }
            if (!message.reasoning().isEmpty()) {
                return renderWithReasoning(message.withInlineReasoning());
            }
            int closeOffset = message.content().indexOf(THINK_CLOSE);
            if (closeOffset < 0
                    || (turn.toString().contains(THINK_CLOSE)
                            && Reasoning.split(message.content(), true).text().isEmpty())) {
                return turn;
            }
            MarkedText content = MessagePart.content(message, index);
            int end = closeOffset + THINK_CLOSE.length();
            int start = startOfText(turn);
            MarkedText answer = withoutLeading(EMPTY_THINK_BLOCK, turn.from(start));
            return MarkedText.concat(List.of(
                    turn.substring(0, start),
                    content.substring(0, end),
                    MarkedText.of(message.content().substring(end, skipWhitespace(content, end))),
                    answer.from(skipWhitespace(answer, 0))));
        }

        /**
         * Renders the turn for a model with a reasoning channel, less what the prompt has opened. The first revisions
         * of Gemma 4's template drop the reasoning of an answer without calls, so it is restored.
         */
        private MarkedText renderInChannel(ChatMessage message) {
            MarkedText turn = turn(message);
            if (!message.reasoning().isEmpty() && !has(turn, MessagePart.REASONING)) {
                turn = tags.around(MarkedText.of(message.reasoning(), MessagePart.REASONING.mark(index)))
                        .plus(turn);
            }
            return turn.toString().startsWith(thinkPrefill)
                    ? turn.from(thinkPrefill.length())
                    : MarkedText.of(tags.close()).plus(turn);
        }

        /**
         * The length of the prefix that the template writes before every answer's text, such as a space or a role that
         * the prompt lacks.
         */
        private int startOfText(MarkedText turn) {
            if (!thinkPrefill.isEmpty()) {
                return 0;
            }
            MarkedText probeTurn = turn(new ChatMessage("assistant", "."));
            String prefix = probeTurn
                    .toString()
                    .substring(0, Math.max(0, probeTurn.marks().indexOf(MessagePart.CONTENT.mark(index))));
            return turn.toString().startsWith(prefix) && !prefix.contains(THINK_CLOSE) ? prefix.length() : 0;
        }

        private boolean has(MarkedText turn, MessagePart part) {
            return turn.marks().indexOf(part.mark(index)) >= 0;
        }

        /**
         * Removes the opening think tag from the turn if the prompt already has it. The target must then close the
         * block, even if the example has no reasoning.
         */
        private MarkedText continueThinkBlock(MarkedText turn) {
            if (thinkPrefill.isEmpty()) {
                return turn;
            }
            MarkedText continuation = turn.toString().startsWith(thinkPrefill)
                    ? turn.from(thinkPrefill.length())
                    : withoutLeading(LEADING_THINK_OPEN, turn);
            int closeOffset = continuation.toString().indexOf(THINK_CLOSE);
            if (closeOffset >= 0) {
                return continuation
                        .substring(0, closeOffset)
                        .plus(MarkedText.of(THINK_CLOSE))
                        .plus(continuation.from(closeOffset + THINK_CLOSE.length()));
            }
            return continuation.length() < turn.length()
                    ? continuation
                    : MarkedText.of(thinkPrefill.endsWith("\n") ? "\n" + THINK_CLOSE + "\n\n" : THINK_CLOSE)
                            .plus(continuation);
        }

        /**
         * Returns the offset after the end token. Some templates end a tool call with a different token than a normal
         * response.
         */
        private int end(MarkedText continuation) {
            int answerEnd = endOf(continuation, index);
            if (!has(continuation, MessagePart.CONTENT)
                    && !has(continuation, MessagePart.CALLS)
                    && !isOnlyReasoning()) {
                throw unlearnable("the template omits the answer", continuation);
            }
            List<MatchResult> tokens = renderer.tokens().templateTokensIn(continuation, 0, continuation.length());
            for (MatchResult token : tokens) {
                if (token.group().equals(renderer.endToken())) {
                    if (token.start() < answerEnd) {
                        throw unlearnable(
                                "generation would stop at " + token.group() + " inside the answer", continuation);
                    }
                    return token.end();
                }
            }
            int end = tokens.isEmpty() ? 0 : tokens.get(tokens.size() - 1).end();
            if (end == 0 || skipWhitespace(continuation, end) < continuation.length()) {
                throw unlearnable("the answer has no end token", continuation);
            }
            return end;
        }

        private boolean isOnlyReasoning() {
            String text = request.messages().get(index).text();
            return Reasoning.split(text, text.contains(THINK_CLOSE)).answer().isBlank();
        }

        private UnlearnableAnswer unlearnable(String reason, MarkedText continuation) {
            return new UnlearnableAnswer(reason, promptSuffix, promptSuffix.plus(continuation));
        }
    }
}
