package org.steelworks.gpu.generate;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * Reads prompts chunk by chunk, and takes over what an earlier one has in common with them. Device thread only.
 */
final class Prefill implements AutoCloseable {
    /**
     * A prompt that was read to its end.
     *
     * @param last the output behind its last chunk; the caller closes it
     * @param scores of all its tokens, the first one's without meaning; empty where nobody asked
     */
    record Read(DeviceTensor last, List<TopLogProbs> scores) {}

    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final PrefixCache memory;

    /** @param remembered bytes of prompts that are kept */
    Prefill(SteelDecoder decoder, DeviceVectors weights, long remembered) {
        this.decoder = decoder;
        this.weights = weights;
        this.memory = new PrefixCache(decoder.mixesPositions() ? 0 : remembered);
    }

    /**
     * Reads up to the next chunk's end.
     *
     * @param others that are being read or written, from which chunks may be taken
     * @return null while there is more to read
     */
    Read next(SequenceState text, Collection<SequenceState> others, BooleanSupplier cancelled) {
        // a model whose positions see later ones reads the prompt in one pass, as it was trained
        if (!decoder.mixesPositions()) {
            take(text, others);
        }
        int[] prompt = text.tokens();
        int from = text.read();
        int end = decoder.mixesPositions() ? prompt.length : text.chunkEnd(from);
        int[] ids = Arrays.copyOfRange(prompt, from, end);
        DeviceTensor h = decoder.read(ids, weights, text.cache, cancelled);
        try {
            List<TopLogProbs> scores = scores(text, h, ids);
            if (end == prompt.length) {
                List<TopLogProbs> all = new ArrayList<>(text.scores());
                all.addAll(scores);
                DeviceTensor last = h;
                h = null;
                return new Read(last, all);
            }
            if (text.scored() < 0) {
                text.add();
            } else {
                text.add(scores, decoder.lastPosition(h));
            }
            return null;
        } finally {
            if (h != null) {
                h.close();
            }
        }
    }

    private void take(SequenceState text, Collection<SequenceState> others) {
        SequenceState alike = memory.longest(text, others);
        if (alike != null) {
            int end = alike.shared(text);
            decoder.copy(alike.cache, text.cache, end);
            text.follow(alike, end, decoder::lastPosition);
        }
    }

    private List<TopLogProbs> scores(SequenceState text, DeviceTensor h, int... ids) {
        if (text.scored() < 0) {
            return List.of();
        }
        DeviceTensor end = text.end();
        try (DeviceTensor first = end == null ? decoder.beforeFirst() : null) {
            return Arrays.stream(decoder.alternatives(end == null ? first : end, h, ids, weights, text.scored()))
                    .map(TopLogProbs::of)
                    .toList();
        }
    }

    /** Keeps a text that is finished for prompts to come, or frees it. */
    void keep(SequenceState text) {
        memory.keep(text, KvCache.bytes(decoder.table().spec(), text.cache.capacity()));
    }

    @Override
    public void close() {
        memory.close();
    }
}
