package org.steelworks.eval.inference;

import java.io.IOException;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.VectorDecoder;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.vector.PackedAdapter;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.VectorModel;

/**
 * The CPU decoder backend. It does not merge an adapter into its base weights.
 *
 * @param base a strong reference that keeps the base weights available for other models to share
 */
record CpuDecoderBackend(PackedBase base, VectorModel model, Digest128 digest, Map<String, String> deviceProperties)
        implements Backend {
    static CpuDecoderBackend open(ParameterTable table, WeightSource source, ModelDevice device) throws IOException {
        PackedBase base = PackedBase.of(table, source, device.int8());
        PackedAdapter adapter = PackedAdapter.NONE;
        Digest128 digest = base.digest();
        if (source instanceof AdaptedModel adapted) {
            Digest128 files = adapted.hasNf4Base() ? adapted.base().digest() : base.digest();
            adapted.checkBase(files);
            adapter = PackedAdapter.of(adapted.adapter());
            digest = adapted.digest(files);
        }
        return new CpuDecoderBackend(
                base,
                new VectorModel(base.weights(), adapter, device.decoderThreads()),
                digest,
                Map.of("device", "cpu", "decoder", device.identity(table.spec())));
    }

    @Override
    public Decoder<?> decoder(long prefixCacheBytes) {
        return new VectorDecoder(model, prefixCacheBytes);
    }

    @Override
    public MicroBatchLoss loss(int[] block, int ignoreIndex, BooleanSupplier cancelled) {
        PagedCache cache = new PagedCache(model.spec());
        DoubleSummaryStatistics losses = new DoubleSummaryStatistics();
        while (cache.length() < block.length - 1) {
            int from = cache.length();
            int[] ids = Arrays.copyOfRange(block, from, cache.chunkEnd(block.length - 1));
            model.forward(List.of(new VectorModel.SequenceChunk(cache, ids)), cancelled);
            model.logits(0, ids.length, (logits, row) -> {
                int target = block[from + row + 1];
                if (target == ignoreIndex) {
                    return;
                }
                if (target < 0 || target >= logits.length) {
                    throw new IllegalArgumentException("target " + target + " at position " + (from + row)
                            + " is outside the vocabulary of " + logits.length);
                }
                losses.accept(VectorModel.logSumExp(logits) - logits[target]);
            });
        }
        return new MicroBatchLoss(losses.getSum() / losses.getCount(), losses.getSum(), losses.getCount());
    }

    @Override
    public List<Likelihood> likelihoods(List<Continuation> continuations, BooleanSupplier cancelled) {
        return new VectorLikelihoods(model, continuations, cancelled).compute();
    }

    @Override
    public void close() {
        model.close();
    }
}
