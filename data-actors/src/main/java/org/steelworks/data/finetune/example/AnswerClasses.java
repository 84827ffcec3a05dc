package org.steelworks.data.finetune.example;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.Reasoning;

/** Detects whether the last answers of SFT examples come from a fixed set of classes. */
public final class AnswerClasses {
    private static final int MAX_CLASSES = 1_000;
    private static final int MAX_CHARACTERS = 200;
    private static final int MIN_MEAN_EXAMPLES_PER_CLASS = 3;

    /** The maximum fraction of examples with a unique answer. It is the Good-Turing estimate of how often a new example has an answer outside the set. */
    private static final double MAX_UNIQUE_FRACTION = 0.05;

    private final Map<String, Long> counts = new TreeMap<>();

    private AnswerClasses() {}

    /** Returns the classes of the training data in sorted order, or an empty list if the answers are free text. */
    public static List<String> of(ExamplesSpec spec) throws IOException {
        AnswerClasses answers = new AnswerClasses();
        return ExampleScan.trainingExamples(spec, answers::add) ? answers.classes() : List.of();
    }

    /** Counts an answer, and returns whether the answers can still be classes. */
    private boolean add(Example example) {
        if (example instanceof Example.Prompt) {
            return false;
        }
        List<ChatMessage> messages = example.conversation().messages();
        ChatMessage answer = messages.get(messages.size() - 1).withInlineReasoning();
        counts.merge(answer.content(), 1L, Long::sum);
        return counts.size() <= MAX_CLASSES
                && answer.calls().isEmpty()
                && answer.content().length() <= MAX_CHARACTERS
                && !answer.content().contains(Reasoning.CLOSE);
    }

    private List<String> classes() {
        // Surrounding white space makes no new class, but it changes the tokens. Keep the most frequent spelling.
        Map<String, String> spellings = new TreeMap<>();
        Map<String, Long> sizes = new HashMap<>();
        counts.forEach((text, count) -> {
            spellings.merge(text.strip(), text, (kept, other) -> count > counts.get(kept) ? other : kept);
            sizes.merge(text.strip(), count, Long::sum);
        });
        long examples = sizes.values().stream().mapToLong(Long::longValue).sum();
        long unique = sizes.values().stream().filter(size -> size == 1).count();
        boolean isFixedSet = sizes.size() >= 2
                && examples / sizes.size() >= MIN_MEAN_EXAMPLES_PER_CLASS
                && unique <= Math.max(1, MAX_UNIQUE_FRACTION * examples);
        return isFixedSet ? List.copyOf(spellings.values()) : List.of();
    }
}
