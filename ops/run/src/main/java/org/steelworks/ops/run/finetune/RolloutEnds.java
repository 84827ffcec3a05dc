package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.checkpoint.huggingface.InferenceDefaults;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The stored form of the tokens at which a run's workers end an answer. A GRPO run lists only those that its starting
 * folder does not imply. Blocks on disk I/O.
 */
public final class RolloutEnds {
    private RolloutEnds() {}

    /** The model's end tokens, and those that its tokenizer implies. */
    static Set<Integer> of(ModelConventions conventions, Tokenizer opened) throws IOException {
        Set<Integer> ends = new LinkedHashSet<>(conventions.endTokens(opened));
        ends.addAll(implied(conventions.tokenizer().orElseThrow(), opened));
        return ends;
    }

    /** Returns the end tokens that a run must list, because its starting folder does not imply them. */
    static List<Integer> toList(Set<Integer> ends, Path start) throws IOException {
        Set<Integer> implied = implied(start);
        return ends.stream().filter(id -> !implied.contains(id)).toList();
    }

    /** Returns the end tokens that a tokenizer's folder implies. */
    public static Set<Integer> implied(Path folder) throws IOException {
        try (Tokenizer opened = Tokenizer.open(folder)) {
            return implied(folder, opened);
        }
    }

    /** Stored runs depend on this rule, so it must not change. */
    static Set<Integer> implied(Path folder, Tokenizer opened) throws IOException {
        Set<Integer> ends = new LinkedHashSet<>();
        Map<String, Integer> special = opened.earlierSpecialTokens().byText();
        Optional.ofNullable(special.get(ChatTemplate.END)).ifPresent(ends::add);
        opened.earlierSpecialTokens().eos().ifPresent(ends::add);
        InferenceDefaults.endToken(folder).map(special::get).ifPresent(ends::add);
        return ends;
    }
}
