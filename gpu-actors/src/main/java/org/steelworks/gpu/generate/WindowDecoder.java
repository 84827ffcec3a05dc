package org.steelworks.gpu.generate;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.steelworks.core.spec.ModelSpec;

/**
 * Decodes a model that differs from Llama only by its window. A sequence runs on Llama's kernels while it fits into the
 * window, and so has the bits of earlier releases. At the first token beyond, the general block computes it again.
 * Device thread only.
 */
public final class WindowDecoder implements Decoder<WindowDecoder.Sequence> {
    /** A sequence in one of the two decoders. */
    public static final class Sequence {
        private final int capacity;
        /** The tokens so far, while the sequence is within the window. */
        private final List<Integer> tokens = new ArrayList<>();

        private TorchDecoder owner;
        private SequenceState state;

        private Sequence(int capacity, TorchDecoder owner, SequenceState state) {
            this.capacity = capacity;
            this.owner = owner;
            this.state = state;
        }
    }

    private final TorchDecoder within;
    private final TorchDecoder beyond;
    private final int window;

    /**
     * @param within a decoder with Llama's kernels
     * @param beyond a decoder with the general block
     */
    public WindowDecoder(TorchDecoder within, TorchDecoder beyond) {
        this.within = within;
        this.beyond = beyond;
        this.window = beyond.spec().attention().window();
    }

    @Override
    public ModelSpec spec() {
        return beyond.spec();
    }

    @Override
    public Sequence open(int[] prompt, int capacity, int topLogProbs) {
        if (prompt.length > window) {
            return new Sequence(capacity, beyond, beyond.open(prompt, capacity, topLogProbs));
        }
        Sequence sequence =
                new Sequence(capacity, within, within.open(prompt, Math.min(capacity, window), topLogProbs));
        Arrays.stream(prompt).forEach(sequence.tokens::add);
        return sequence;
    }

    @Override
    public PrefillResult prefill(Sequence sequence, Collection<Sequence> others, BooleanSupplier cancelled) {
        List<SequenceState> comparable = others.stream()
                .filter(other -> other.owner == sequence.owner)
                .map(other -> other.state)
                .toList();
        return sequence.owner.prefill(sequence.state, comparable, cancelled);
    }

    @Override
    public List<float[]> step(List<Sequence> sequences, int[] ids, int batchSize) {
        float[][] logits = new float[ids.length][];
        for (int row = 0; row < ids.length; row++) {
            Sequence sequence = sequences.get(row);
            if (sequence.owner == within) {
                sequence.tokens.add(ids[row]);
                logits[row] = sequence.tokens.size() > window ? leaveWindow(sequence) : null;
            }
        }
        for (TorchDecoder decoder : List.of(within, beyond)) {
            int[] rows = IntStream.range(0, ids.length)
                    .filter(row -> logits[row] == null && sequences.get(row).owner == decoder)
                    .toArray();
            if (rows.length > 0) {
                List<float[]> results = decoder.step(
                        Arrays.stream(rows)
                                .mapToObj(row -> sequences.get(row).state)
                                .toList(),
                        Arrays.stream(rows).map(row -> ids[row]).toArray(),
                        batchSize);
                IntStream.range(0, rows.length).forEach(i -> logits[rows[i]] = results.get(i));
            }
        }
        return List.of(logits);
    }

    /** Moves a sequence to the general block, and returns the logits after its last token. */
    private float[] leaveWindow(Sequence sequence) {
        int[] tokens = sequence.tokens.stream().mapToInt(Integer::intValue).toArray();
        SequenceState state = beyond.open(tokens, sequence.capacity, -1);
        within.finish(sequence.state);
        sequence.tokens.clear();
        sequence.owner = beyond;
        sequence.state = state;
        PrefillResult result;
        do {
            result = beyond.prefill(state, List.of(), () -> false);
        } while (result.logits() == null);
        return result.logits();
    }

    @Override
    public void finish(Sequence sequence) {
        sequence.owner.finish(sequence.state);
    }

    @Override
    public void discard(Sequence sequence) {
        sequence.owner.discard(sequence.state);
    }

    @Override
    public void clear() {
        within.clear();
        beyond.clear();
    }
}
