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
    private final List<Sequence> sequences;

    private static final class Sequence {
        final Continuation continuation;
        final int[] input;
        final PagedCache cache;

        /** The length of the prefix shared with the first sequence, whose logits are reused. */
        final int sharedLength;

        Likelihood score = Likelihood.CERTAIN;

        Sequence(Continuation continuation, int[] firstInput, ModelSpec spec) {
            this.continuation = continuation;
            this.input = continuation.input();
            this.cache = new PagedCache(spec);
            int mismatch = Arrays.mismatch(input, firstInput);
            this.sharedLength = mismatch < 0 ? input.length : mismatch;
        }
    }

    VectorLikelihoods(VectorModel model, List<Continuation> continuations, BooleanSupplier cancelled) {
        this.model = model;
        this.cancelled = cancelled;
        int[] first = continuations.get(0).input();
        this.sequences = continuations.stream()
                .map(continuation -> new Sequence(continuation, first, model.spec()))
                .toList();
    }

    List<Likelihood> compute() {
        Sequence first = sequences.get(0);
        read(List.of(first));
        List<Sequence> others = sequences.stream()
                .skip(1)
                .filter(sequence -> sequence.sharedLength < sequence.input.length)
                .toList();
        others.forEach(sequence -> sequence.cache.copyPrefix(first.cache, sequence.sharedLength));
        read(others);
        return sequences.stream().map(sequence -> sequence.score).toList();
    }

    private void read(List<Sequence> batch) {
        List<Sequence> remaining = new ArrayList<>(batch);
        while (!remaining.isEmpty()) {
            List<VectorModel.Part> parts =
                    remaining.stream().map(VectorLikelihoods::nextChunk).toList();
            model.read(parts, cancelled);
            List<List<Sequence>> scored = new ArrayList<>();
            List<Integer> positions = new ArrayList<>();
            for (int i = 0; i < parts.size(); i++) {
                int end = remaining.get(i).cache.length();
                for (int position = end - parts.get(i).ids().length; position < end; position++) {
                    scored.add(scoredAt(remaining.get(i), position));
                    positions.add(position);
                }
            }
            score(scored, positions);
            remaining.removeIf(sequence -> sequence.cache.length() == sequence.input.length);
        }
    }

    private static VectorModel.Part nextChunk(Sequence sequence) {
        int from = sequence.cache.length();
        return new VectorModel.Part(
                sequence.cache,
                Arrays.copyOfRange(sequence.input, from, Math.min(from + CHUNK, sequence.input.length)));
    }

    /** Returns the sequences that need the logits at the given position of {@code prefilled}. */
    private List<Sequence> scoredAt(Sequence prefilled, int position) {
        return (position < prefilled.sharedLength
                        ? sequences.stream().filter(sequence -> position < sequence.sharedLength)
                        : Stream.of(prefilled))
                .filter(sequence -> position + 1 >= sequence.continuation.first())
                .toList();
    }

    /**
     * Updates the scores. Both lists have one element per row of the last pass. Adjacent rows share one LM head matmul.
     */
    private void score(List<List<Sequence>> scored, List<Integer> positions) {
        int from = 0;
        for (int to = 0; to <= scored.size(); to++) {
            if (to == scored.size() || scored.get(to).isEmpty()) {
                model.logits(from, to, (logits, row) -> {
                    double normalizer = VectorModel.logSumExp(logits);
                    for (Sequence sequence : scored.get(row)) {
                        sequence.score = sequence.score.append(
                                logits, sequence.continuation.ids()[positions.get(row) + 1], normalizer);
                    }
                });
                from = to + 1;
            }
        }
    }
}
