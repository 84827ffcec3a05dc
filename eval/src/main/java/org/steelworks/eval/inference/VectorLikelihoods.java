package org.steelworks.eval.inference;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.VectorModel;

/**
 * Scores continuations with the CPU decoder. The first sequence is prefilled alone. The others reuse its KV cache for
 * their common prefix, and their remaining tokens are batched. Logits are computed only at scored positions.
 */
final class VectorLikelihoods {
    private static final int CHUNK = 128;

    private final VectorModel model;
    private final BooleanSupplier cancelled;
    private final List<Text> texts;

    private static final class Text {
        final Continuation wanted;
        final int[] input;
        final PagedCache cache;

        /** The length of the prefix shared with the first sequence, whose logits are reused. */
        final int shared;

        Likelihood score = Likelihood.CERTAIN;

        Text(Continuation wanted, int[] firstInput, ModelSpec spec) {
            this.wanted = wanted;
            this.input = wanted.input();
            this.cache = new PagedCache(spec);
            int differs = Arrays.mismatch(input, firstInput);
            this.shared = differs < 0 ? input.length : differs;
        }
    }

    VectorLikelihoods(VectorModel model, List<Continuation> continuations, BooleanSupplier cancelled) {
        this.model = model;
        this.cancelled = cancelled;
        int[] first = continuations.get(0).input();
        this.texts = continuations.stream()
                .map(wanted -> new Text(wanted, first, model.spec()))
                .toList();
    }

    List<Likelihood> compute() {
        Text first = texts.get(0);
        read(List.of(first));
        List<Text> others = texts.stream()
                .skip(1)
                .filter(text -> text.shared < text.input.length)
                .toList();
        others.forEach(text -> text.cache.take(first.cache, text.shared));
        read(others);
        return texts.stream().map(text -> text.score).toList();
    }

    private void read(List<Text> all) {
        List<Text> open = new ArrayList<>(all);
        while (!open.isEmpty()) {
            List<VectorModel.Part> parts =
                    open.stream().map(VectorLikelihoods::next).toList();
            model.read(parts, cancelled);
            List<List<Text>> scored = new ArrayList<>();
            List<Integer> positions = new ArrayList<>();
            for (int i = 0; i < parts.size(); i++) {
                int end = open.get(i).cache.length();
                for (int position = end - parts.get(i).ids().length; position < end; position++) {
                    scored.add(scoredAt(open.get(i), position));
                    positions.add(position);
                }
            }
            score(scored, positions);
            open.removeIf(text -> text.cache.length() == text.input.length);
        }
    }

    private static VectorModel.Part next(Text text) {
        int from = text.cache.length();
        return new VectorModel.Part(
                text.cache, Arrays.copyOfRange(text.input, from, Math.min(from + CHUNK, text.input.length)));
    }

    /** Returns the sequences that need the logits at the given position of {@code read}. */
    private List<Text> scoredAt(Text read, int position) {
        return (position < read.shared ? texts.stream().filter(text -> position < text.shared) : Stream.of(read))
                .filter(text -> position + 1 >= text.wanted.first())
                .toList();
    }

    /**
     * Updates the scores. Both lists have one element per row of the last pass. Adjacent rows share one LM head matmul.
     */
    private void score(List<List<Text>> scored, List<Integer> positions) {
        int from = 0;
        for (int to = 0; to <= scored.size(); to++) {
            if (to == scored.size() || scored.get(to).isEmpty()) {
                model.logits(from, to, (logits, row) -> {
                    double normalizer = VectorModel.logSumExp(logits);
                    for (Text text : scored.get(row)) {
                        text.score = text.score.then(logits, text.wanted.ids()[positions.get(row) + 1], normalizer);
                    }
                });
                from = to + 1;
            }
        }
    }
}
