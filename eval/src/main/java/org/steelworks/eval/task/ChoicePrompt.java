package org.steelworks.eval.task;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * Builds one subject's prompts for scoring by the likelihood of each answer letter. A prompt consists of a header that
 * names the subject, few-shot examples and the question.
 *
 * <p>If a prompt is too long, the longest examples are dropped first, with equally long ones dropped together. If the
 * header and question alone are too long, the header is dropped too.
 */
public final class ChoicePrompt {
    /**
     * A prompt fitted to the context length.
     *
     * @param droppedExamples the number of dropped examples
     * @param headerDropped whether the header was dropped
     */
    public record Fitted(String text, int droppedExamples, boolean headerDropped) {}

    private record Part(String text, int tokens) {}

    private final LetterTask task;
    private final Part header;
    private final List<Part> examples;
    private final int maxTokens;
    private final ToIntFunction<String> tokens;

    /**
     * Counts the tokens of the header and examples once for all prompts.
     *
     * @param subject the subject's name in the benchmark's language
     * @param examples the few-shot examples, in order
     * @param maxTokens the maximum number of tokens in a prompt
     * @param tokens counts the tokens of a text
     */
    public ChoicePrompt(
            LetterTask task, String subject, List<ChoiceItem> examples, int maxTokens, ToIntFunction<String> tokens) {
        this.task = task;
        this.maxTokens = maxTokens;
        this.tokens = tokens;
        this.header = part(task.header(subject));
        this.examples = examples.stream().map(task::example).map(this::part).toList();
    }

    private Part part(String text) {
        return new Part(text, text.isEmpty() ? 0 : tokens.applyAsInt(text));
    }

    /** Builds a question's prompt. It exceeds the limit only if the question alone does. */
    public Fitted of(ChoiceItem item) {
        Part question = part(task.question(item));
        int requiredTokens = header.tokens + question.tokens;
        if (requiredTokens > maxTokens) {
            return questionOnly(item);
        }
        List<Part> kept = examplesWithin(maxTokens - requiredTokens);
        StringBuilder prompt = new StringBuilder(header.text);
        kept.forEach(example -> prompt.append(example.text));
        return new Fitted(prompt.append(question.text).toString(), examples.size() - kept.size(), false);
    }

    /** Builds a prompt without header and examples. */
    public Fitted questionOnly(ChoiceItem item) {
        return new Fitted(task.question(item), examples.size(), !header.text.isEmpty());
    }

    private List<Part> examplesWithin(int budget) {
        List<Part> kept = new ArrayList<>(examples);
        while (!kept.isEmpty() && kept.stream().mapToInt(Part::tokens).sum() >= budget) {
            int maxLength = kept.stream().mapToInt(Part::tokens).max().orElseThrow();
            kept.removeIf(example -> example.tokens == maxLength);
        }
        return kept;
    }
}
