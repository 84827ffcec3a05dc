package org.steelworks.ops.run.export;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Decides the conventions of a mean. It ends where any part ends. Everything else comes from the leading part: the first
 * that Steelworks fine-tuned, or else the first with a chat template. Its tokenizer files come along, because a template
 * may refer to their {@code eos_token}. Blocks on disk I/O.
 */
final class MeanConventions {
    private record Part(String name, int number, ModelConventions conventions) {}

    private final List<Part> parts = new ArrayList<>();
    private final boolean keepsFirst;

    /** @param isTokenizerNamed whether the user chose the first part's tokenizer, whose template then stays */
    MeanConventions(String name, ModelConventions first, boolean isTokenizerNamed) {
        parts.add(new Part(name, 1, first));
        keepsFirst = isTokenizerNamed && first.template().isPresent();
    }

    void add(String name, int number, ModelConventions conventions) {
        parts.add(new Part(name, number, conventions));
    }

    int leadingPart() {
        return leader().number;
    }

    private Part leader() {
        return keepsFirst
                ? parts.get(0)
                : parts.stream()
                        .filter(part -> part.conventions.isFineTuned())
                        .findFirst()
                        .or(() -> parts.stream()
                                .filter(part -> part.conventions.template().isPresent())
                                .findFirst())
                        .orElse(parts.get(0));
    }

    ModelConventions unite(Consumer<String> log) throws IOException {
        Part leader = leader();
        Set<Integer> ends = new LinkedHashSet<>();
        Set<String> names = new LinkedHashSet<>(Set.of(leader.name));
        for (Part part : parts) {
            if (!names.add(part.name)) {
                continue;
            }
            ends.addAll(endTokens(part.conventions));
            Optional<String> template = part.conventions.template().map(ChatTemplateText::text);
            if (template.isPresent()
                    && !template.equals(leader.conventions.template().map(ChatTemplateText::text))) {
                log.accept("warning: " + leader.name + " and " + part.name + " have different chat templates. The mean"
                        + " has that of " + leader.name + ", and stops at the end tokens of both. To use the other,"
                        + " replace the template in the export");
            }
        }
        if (ends.isEmpty() || leader.conventions.tokenizer().isEmpty()) {
            return leader.conventions.withEndTokens(ends);
        }
        try (Tokenizer opened = Tokenizer.open(leader.conventions.tokenizer().get())) {
            return leader.conventions.withEndTokens(ends, opened);
        }
    }

    private static Set<Integer> endTokens(ModelConventions conventions) throws IOException {
        if (conventions.tokenizer().isEmpty()) {
            return conventions.listedEnds();
        }
        try (Tokenizer opened = Tokenizer.open(conventions.tokenizer().get())) {
            return conventions.endTokens(opened);
        }
    }
}
