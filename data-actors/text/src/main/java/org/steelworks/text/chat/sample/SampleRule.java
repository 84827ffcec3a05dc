package org.steelworks.text.chat.sample;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRenderer;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.MessagePart;
import org.steelworks.text.chat.sample.AnswerRule.Answer;
import org.steelworks.text.chat.sample.TextSample.Span;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;

/**
 * Groups the assistant turns of a conversation into training samples. Turns share a sample as long as each turn's
 * prompt starts with the previous turn's prompt and target. A template that rewrites earlier turns therefore splits the
 * conversation into several samples. Has no side effects.
 */
public final class SampleRule {
    /**
     * The sliding-window size, in assistant turns. Longer conversations are rendered in windows, because rendering
     * every full prompt takes quadratic time.
     */
    private static final int WINDOW = 12;

    private final AnswerRule rule;
    private final String assistantHeader;
    private final String endToken;
    private final String callEndToken;

    public SampleRule(ChatRenderer renderer) {
        this.rule = new AnswerRule(renderer);
        this.assistantHeader = renderer.template().generationPrompt();
        this.endToken = renderer.endToken();
        this.callEndToken = renderer.callEndToken();
    }

    /**
     * Builds a sample from the first assistant turn and as many following turns as can share it.
     *
     * @param request the request, adapted to the template
     * @param answerIndexes the message indexes of the assistant turns, ascending
     * @throws UnlearnableAnswer if a rendered turn cannot be split into prompt and target
     */
    public TextSample firstSample(ChatRequest request, List<Integer> answerIndexes) {
        List<Span> targets = new ArrayList<>();
        Answer last = null;
        for (int index : answerIndexes) {
            if (targets.size() == WINDOW) {
                Optional<TextSample> fullSample = buildWithSlidingWindow(request, answerIndexes, targets, last);
                if (fullSample.isPresent()) {
                    return fullSample.get();
                }
            }
            Answer next = rule.derive(request, index);
            if (last != null && !next.prompt().toString().startsWith(last.text())) {
                break;
            }
            targets.add(new Span(
                    index,
                    next.prompt().length(),
                    next.prompt().length() + next.target().length()));
            last = next;
        }
        return sample(last, targets);
    }

    private static TextSample sample(Answer last, List<Span> targets) {
        return new TextSample(MarkedText.concat(List.of(last.prompt(), last.target(), last.trailer())), targets);
    }

    /**
     * The fast path for long conversations. Renders each remaining turn with only the opening messages and a window of
     * recent turns as context. Returns empty unless every prompt extends the previous turn and the concatenated text
     * equals the rendering of the full conversation.
     */
    private Optional<TextSample> buildWithSlidingWindow(
            ChatRequest request, List<Integer> answerIndexes, List<Span> knownTargets, Answer lastKnown) {
        List<Span> targets = new ArrayList<>(knownTargets);
        StringBuilder text = new StringBuilder(lastKnown.text());
        try {
            while (targets.size() < answerIndexes.size()) {
                List<Integer> window = answerIndexes.subList(
                        targets.size() - 1, Math.min(answerIndexes.size(), targets.size() + WINDOW));
                if (!appendWindow(request, answerIndexes.get(0), window, text, targets)) {
                    return Optional.empty();
                }
            }
        } catch (RefusedConversation | UnlearnableAnswer e) {
            // Leaving out turns may have caused the failure. The caller retries with the full conversation.
            return Optional.empty();
        }
        Answer last = rule.derive(request, answerIndexes.get(answerIndexes.size() - 1));
        boolean matchesFullRendering = last.text().contentEquals(text)
                && last.prompt().length() == targets.get(targets.size() - 1).start();
        return matchesFullRendering ? Optional.of(sample(last, targets)) : Optional.empty();
    }

    /**
     * Appends the window's turns to {@code text} and their spans to {@code targets}. Skips the first turn, which
     * {@code text} already ends with. Returns false if a prompt does not extend the previous turn.
     */
    private boolean appendWindow(
            ChatRequest request, int firstAnswerIndex, List<Integer> window, StringBuilder text, List<Span> targets) {
        List<ChatMessage> messages = new ArrayList<>(request.messages().subList(0, firstAnswerIndex));
        messages.addAll(request.messages().subList(window.get(0), window.get(window.size() - 1) + 1));
        ChatRequest windowRequest = new ChatRequest(messages, request.tools(), request.options());
        String previousText = rule.derive(windowRequest, firstAnswerIndex).text();
        for (int index : window.subList(1, window.size())) {
            Answer next = rule.derive(windowRequest, firstAnswerIndex + index - window.get(0));
            if (!next.prompt().toString().startsWith(previousText)) {
                return false;
            }
            int start = text.append(next.prompt().toString().substring(previousText.length()))
                    .length();
            targets.add(new Span(index, start, text.append(next.target()).length()));
            previousText = next.text();
        }
        return true;
    }

    /**
     * Locates the assistant turns excluded from the loss in a range of a sample. Turn-by-turn truncation needs their
     * boundaries.
     *
     * @param isAnswer tests whether a message index belongs to an assistant turn
     */
    public List<Span> maskedAnswerSpans(MarkedText text, int from, int to, IntPredicate isAnswer) {
        List<Span> spans = new ArrayList<>();
        String plainText = text.toString();
        int searchFrom = from;
        for (int offset = from; offset < to; offset = Math.max(offset + 1, searchFrom)) {
            int message = MessagePart.message(text.marks().charAt(offset));
            if (message < 0) {
                continue;
            }
            // A result in the model's own turn repeats the name from the call, whose answer has ended before.
            boolean hasEnded = !callEndToken.isEmpty() && repeatsCall(text, message, offset);
            int end = isAnswer.test(message) && !hasEnded ? offsetAfterAnswer(text, offset) : -1;
            if (end < 0 || end > to) {
                searchFrom = offset + 1;
                continue;
            }
            spans.add(new Span(message, searchFrom + answerStart(plainText.substring(searchFrom, offset)), end));
            searchFrom = end;
        }
        return spans;
    }

    /** Returns where an answer starts in the template's text before it: after its header, or a result in its turn. */
    private int answerStart(String before) {
        String opening =
                callEndToken.isEmpty() || before.contains(assistantHeader) ? assistantHeader : CallFormat.RESULT_END;
        int offset = before.lastIndexOf(opening);
        return offset < 0 ? before.length() : offset + opening.length();
    }

    private static boolean repeatsCall(MarkedText text, int message, int offset) {
        char mark = MessagePart.CALLS.mark(message);
        return text.marks().charAt(offset) == mark && text.marks().indexOf(mark) < offset;
    }

    private int offsetAfterAnswer(MarkedText text, int from) {
        int turnEnd = offsetAfter(endToken, text, from);
        int callEnd = callEndToken.isEmpty() ? -1 : offsetAfter(callEndToken, text, from);
        return callEnd >= 0 && (turnEnd < 0 || callEnd < turnEnd) ? callEnd : turnEnd;
    }

    private static int offsetAfter(String token, MarkedText text, int from) {
        int offset = text.toString().indexOf(token, from);
        while (offset >= 0 && text.containsMessageText(offset, offset + token.length())) {
            offset = text.toString().indexOf(token, offset + 1);
        }
        return offset < 0 ? -1 : offset + token.length();
    }
}
