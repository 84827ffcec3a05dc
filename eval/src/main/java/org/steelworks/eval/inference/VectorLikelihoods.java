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
    private static final int PREFILL_CHUNK_TOKENS = 128;

    private final VectorModel model;
    private final BooleanSupplier cancelled;
    private final List<Sequence> sequences;

    private static final class Sequence {
        final Continuation continuation;
        final int[] input;
        final PagedCache cache;

        /** The length of the prefix shared with the first sequence, whose logits are reused. */
        final int sharedLength;

        Likelihood score = Likelihood.EMPTY;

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
        prefill(List.of(first));
        List<Sequence> others = sequences.stream()
                .skip(1)
                .filter(sequence -> sequence.sharedLength < sequence.input.length)
                .toList();
        others.forEach(sequence -> sequence.cache.copyPrefix(first.cache, sequence.sharedLength));
        prefill(others);
        return sequences.stream().map(sequence -> sequence.score).toList();
    }

    private void prefill(List<Sequence> batch) {
        List<Sequence> remaining = new ArrayList<>(batch);
        while (!remaining.isEmpty()) {
            List<VectorModel.SequenceChunk> chunks =
                    remaining.stream().map(VectorLikelihoods::nextChunk).toList();
            model.forward(chunks, cancelled);
            List<List<Sequence>> sequencesByRow = new ArrayList<>();
            List<Integer> positions = new ArrayList<>();
            for (int i = 0; i < chunks.size(); i++) {
                int end = remaining.get(i).cache.length();
                for (int position = end - chunks.get(i).ids().length; position < end; position++) {
                    sequencesByRow.add(scoredAt(remaining.get(i), position));
                    positions.add(position);
                }
            }
            score(sequencesByRow, positions);
            remaining.removeIf(sequence -> sequence.cache.length() == sequence.input.length);
        }
    }

    private static VectorModel.SequenceChunk nextChunk(Sequence sequence) {
        int from = sequence.cache.length();
        return new VectorModel.SequenceChunk(
                sequence.cache,
                Arrays.copyOfRange(sequence.input, from, Math.min(from + PREFILL_CHUNK_TOKENS, sequence.input.length)));
    }

    /** Returns the sequences that need the logits at the given position of {@code prefilled}. */
    private List<Sequence> scoredAt(Sequence prefilled, int position) {
        return (position < prefilled.sharedLength
                        ? sequences.stream().filter(sequence -> position < sequence.sharedLength)
                        : Stream.of(prefilled))
                .filter(sequence -> position + 1 >= sequence.continuation.firstScoredIndex())
                .toList();
    }

    /**
     * Updates the scores. Both lists have one element per row of the last pass. Adjacent rows share one LM head matmul.
     */
    private void score(List<List<Sequence>> sequencesByRow, List<Integer> positions) {
        int from = 0;
        for (int to = 0; to <= sequencesByRow.size(); to++) {
            if (to == sequencesByRow.size() || sequencesByRow.get(to).isEmpty()) {
                model.logits(from, to, (logits, row) -> {
                    double normalizer = VectorModel.logSumExp(logits);
                    for (Sequence sequence : sequencesByRow.get(row)) {
                        sequence.score = sequence.score.append(
                                logits, sequence.continuation.ids()[positions.get(row) + 1], normalizer);
                    }
                });
                from = to + 1;
            }
        }
    }
}
