package org.steelworks.gpu.train;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.ObjIntConsumer;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.DeviceTensor;

/** Decodes with libtorch, whose results depend on the rows of a pass. */
record TorchBatchDecoder(SteelDecoder decoder, DeviceVectors weights, RowSampler sampler, BooleanSupplier cancelled)
        implements BatchDecoder<KvCache> {
    @Override
    public void reserve(int sequences, long positions) {
        // The buffer grows at most once for a batch.
        sampler.logits(sequences);
        decoder.reserveCaches(sequences, positions);
    }

    @Override
    public KvCache open(int capacity) {
        return decoder.cache(capacity);
    }

    @Override
    public void prefillShared(List<KvCache> caches, int[] prompt, ObjIntConsumer<float[]> sample) {
        prefill(caches.get(0), prompt);
        caches.stream().skip(1).forEach(cache -> decoder.copyCachePrefix(caches.get(0), cache, prompt.length));
        sampler.sample(caches.size(), row -> 0, sample);
    }

    @Override
    public void append(List<KvCache> caches, List<int[]> ids, ObjIntConsumer<float[]> sample) {
        for (int i = 0; i < caches.size(); i++) {
            int row = i;
            prefill(caches.get(row), ids.get(row));
            sampler.sample(1, only -> 0, (logits, only) -> sample.accept(logits, row));
        }
    }

    private void prefill(KvCache cache, int[] ids) {
        try (DeviceTensor hiddenStates = decoder.prefill(ids, weights, cache, cancelled)) {
            decoder.nextTokenLogits(hiddenStates, weights, sampler.logits(1), cancelled);
        }
    }

    @Override
    public void decode(List<KvCache> caches, int[] ids, ObjIntConsumer<float[]> sample) {
        decoder.decodeStep(ids, weights, caches, ids.length, sampler.logits(ids.length), cancelled);
        sampler.sample(ids.length, row -> row, sample);
    }

    @Override
    public void close(KvCache cache) {
        cache.close();
    }
}
