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
 * Scores continuations with the CPU decoder. The first sequence is prefilled alone. The others copy its cache when it
 * has reached the end of their common prefix, and their remaining tokens are batched. Logits are computed only at scored positions.
 */
final class VectorLikelihoods {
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
        List<Sequence> others = new ArrayList<>(sequences.subList(1, sequences.size()));
        others.removeIf(sequence -> sequence.sharedLength == sequence.input.length);
        int[] branchPoints =
                others.stream().mapToInt(other -> other.sharedLength).toArray();
        while (first.cache.length() < first.input.length) {
            int from = first.cache.length();
            prefillChunks(List.of(first), branchPoints);
            for (Sequence other : others) {
                if (from < other.sharedLength && other.sharedLength <= first.cache.length()) {
                    other.cache.copyPrefix(first.cache, other.sharedLength);
                }
            }
        }
        while (!others.isEmpty()) {
            prefillChunks(others);
            others.removeIf(sequence -> sequence.cache.length() == sequence.input.length);
        }
        return sequences.stream().map(sequence -> sequence.score).toList();
    }

    /** Computes and scores the next chunk of each sequence. {@link PagedCache#chunkEnd} describes the stops. */
    private void prefillChunks(List<Sequence> batch, int... stops) {
        List<VectorModel.SequenceChunk> chunks =
                batch.stream().map(sequence -> nextChunk(sequence, stops)).toList();
        model.forward(chunks, cancelled);
        List<List<Sequence>> sequencesByRow = new ArrayList<>();
        List<Integer> positions = new ArrayList<>();
        for (int i = 0; i < chunks.size(); i++) {
            int end = batch.get(i).cache.length();
            for (int position = end - chunks.get(i).ids().length; position < end; position++) {
                sequencesByRow.add(scoredAt(batch.get(i), position));
                positions.add(position);
            }
        }
        score(sequencesByRow, positions);
    }

    private VectorModel.SequenceChunk nextChunk(Sequence sequence, int... stops) {
        int from = sequence.cache.length();
        int end = sequence.cache.chunkEnd(sequence.input.length, stops);
        int firstScored = from;
        while (firstScored < end && scoredAt(sequence, firstScored).isEmpty()) {
            firstScored++;
        }
        return new VectorModel.SequenceChunk(
                sequence.cache, Arrays.copyOfRange(sequence.input, from, end), firstScored - from);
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
