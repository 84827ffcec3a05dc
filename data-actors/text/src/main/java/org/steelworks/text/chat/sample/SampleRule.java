package org.steelworks.text.chat.sample;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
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
    private final String header;
    private final String endToken;

    public SampleRule(ChatRenderer renderer) {
        this.rule = new AnswerRule(renderer);
        this.header = renderer.template().beforeAnswer();
        this.endToken = renderer.endToken();
    }

    /**
     * Builds a sample from the first assistant turn and as many following turns as can share it.
     *
     * @param request the request, adapted to the template
     * @param answers the message indexes of the assistant turns, ascending
     * @throws UnlearnableAnswer if a rendered turn cannot be split into prompt and target
     */
    public TextSample first(ChatRequest request, List<Integer> answers) {
        List<Span> targets = new ArrayList<>();
        Answer last = null;
        for (int index : answers) {
            if (targets.size() == WINDOW) {
                Optional<TextSample> whole = inWindows(request, answers, targets, last);
                if (whole.isPresent()) {
                    return whole.get();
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
        return new TextSample(MarkedText.joined(List.of(last.prompt(), last.target(), last.trailer())), targets);
    }

    /**
     * The fast path for long conversations. Renders each remaining turn with only the opening messages and a window of
     * recent turns as context. Returns empty unless every prompt extends the previous turn and the concatenated text
     * equals the rendering of the full conversation.
     */
    private Optional<TextSample> inWindows(
            ChatRequest request, List<Integer> answers, List<Span> known, Answer lastKnown) {
        List<Span> targets = new ArrayList<>(known);
        StringBuilder text = new StringBuilder(lastKnown.text());
        try {
            while (targets.size() < answers.size()) {
                List<Integer> window =
                        answers.subList(targets.size() - 1, Math.min(answers.size(), targets.size() + WINDOW));
                if (!extend(request, answers.get(0), window, text, targets)) {
                    return Optional.empty();
                }
            }
        } catch (RefusedConversation | UnlearnableAnswer e) {
            // Leaving out turns may have caused the failure. The caller retries with the full conversation.
            return Optional.empty();
        }
        Answer last = rule.derive(request, answers.get(answers.size() - 1));
        boolean agrees = last.text().contentEquals(text)
                && last.prompt().length() == targets.get(targets.size() - 1).start();
        return agrees ? Optional.of(sample(last, targets)) : Optional.empty();
    }

    /**
     * Appends the window's turns to {@code text} and their spans to {@code targets}. Skips the first turn, which
     * {@code text} already ends with. Returns false if a prompt does not extend the previous turn.
     */
    private boolean extend(
            ChatRequest request, int head, List<Integer> window, StringBuilder text, List<Span> targets) {
        List<ChatMessage> messages = new ArrayList<>(request.messages().subList(0, head));
        messages.addAll(request.messages().subList(window.get(0), window.get(window.size() - 1) + 1));
        ChatRequest shortened = new ChatRequest(messages, request.tools(), request.options());
        String before = rule.derive(shortened, head).text();
        for (int index : window.subList(1, window.size())) {
            Answer next = rule.derive(shortened, head + index - window.get(0));
            if (!next.prompt().toString().startsWith(before)) {
                return false;
            }
            int start = text.append(next.prompt().toString().substring(before.length()))
                    .length();
            targets.add(new Span(index, start, text.append(next.target()).length()));
            before = next.text();
        }
        return true;
    }

    /**
     * Locates the assistant turns excluded from the loss in a range of a sample. Turn-by-turn truncation needs their
     * boundaries.
     *
     * @param isAnswer tests whether a message index belongs to an assistant turn
     */
    public List<Span> context(MarkedText text, int from, int to, IntPredicate isAnswer) {
        List<Span> spans = new ArrayList<>();
        String all = text.toString();
        int gap = from;
        for (int at = from; at < to; at = Math.max(at + 1, gap)) {
            int message = MessagePart.message(text.marks().charAt(at));
            if (message < 0) {
                continue;
            }
            int end = isAnswer.test(message) ? endAfter(text, at) : -1;
            if (end < 0 || end > to) {
                gap = at + 1;
                continue;
            }
            int opened = all.substring(gap, at).lastIndexOf(header);
            spans.add(new Span(message, opened < 0 ? at : gap + opened + header.length(), end));
            gap = end;
        }
        return spans;
    }

    private int endAfter(MarkedText text, int from) {
        int at = text.toString().indexOf(endToken, from);
        while (at >= 0 && text.hasMessage(at, at + endToken.length())) {
            at = text.toString().indexOf(endToken, at + 1);
        }
        return at < 0 ? -1 : at + endToken.length();
    }
}
