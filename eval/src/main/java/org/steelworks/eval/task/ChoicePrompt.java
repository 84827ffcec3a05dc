package org.steelworks.eval.task;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * Prompts of one subject of an exam that is asked by letters: a line that names the subject, worked examples, the question; the
 * answer is what follows. Examples that do not fit are left out, all of the longest length at a time; where not even the
 * question fits beside the first line, that line is left out too.
 */
public final class ChoicePrompt {
    /**
     * A prompt.
     *
     * @param examplesLeftOut because the model reads no more
     * @param headerLeftOut whether the line that names the subject is, too
     */
    public record Fitted(String text, int examplesLeftOut, boolean headerLeftOut) {}

    private record Part(String text, int tokens) {}

    private final LetterTask task;
    private final Part header;
    private final List<Part> examples;
    private final int longest;
    private final ToIntFunction<String> tokens;

    /**
     * Prompts of a subject; what they share is measured here, once.
     *
     * @param subject its name in the exam's language
     * @param examples with answers, in order
     * @param longest most tokens that a prompt may have
     * @param tokens counts the tokens of a text
     */
    public ChoicePrompt(
            LetterTask task, String subject, List<ChoiceItem> examples, int longest, ToIntFunction<String> tokens) {
        this.task = task;
        this.longest = longest;
        this.tokens = tokens;
        this.header = part(task.header(subject));
        this.examples = examples.stream().map(task::example).map(this::part).toList();
    }

    private Part part(String text) {
        return new Part(text, text.isEmpty() ? 0 : tokens.applyAsInt(text));
    }

    /** The prompt of one question. It is longer than it may be only where the question alone is. */
    public Fitted of(ChoiceItem item) {
        Part question = part(task.question(item));
        int fixed = header.tokens + question.tokens;
        if (fixed > longest) {
            return alone(item);
        }
        List<Part> kept = fitting(longest - fixed);
        StringBuilder prompt = new StringBuilder(header.text);
        kept.forEach(example -> prompt.append(example.text));
        return new Fitted(prompt.append(question.text).toString(), examples.size() - kept.size(), false);
    }

    /** A question with nothing before it. */
    public Fitted alone(ChoiceItem item) {
        return new Fitted(task.question(item), examples.size(), !header.text.isEmpty());
    }

    private List<Part> fitting(int room) {
        List<Part> kept = new ArrayList<>(examples);
        while (!kept.isEmpty() && kept.stream().mapToInt(Part::tokens).sum() >= room) {
            int most = kept.stream().mapToInt(Part::tokens).max().orElseThrow();
            kept.removeIf(example -> example.tokens == most);
        }
        return kept;
    }
}
