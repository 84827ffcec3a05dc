package org.steelworks.eval.inference;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.VectorDecoder;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.VectorModel;

/** The CPU decoder. */
record VectorBackend(VectorModel model, Digest128 digest, Map<String, String> facts) implements Backend {
    private static final int CHUNK = 128;

    static VectorBackend open(ParameterTable table, PackedWeights.Source source, ModelDevice on) throws IOException {
        PackedWeights weights = new PackedWeights(table, on.int8());
        DigestStream digest = new DigestStream();
        weights.fill((parameter, first, out) -> {
            ByteBuffer filled = out.duplicate();
            source.read(parameter, first, out);
            digest.put(filled);
        });
        return new VectorBackend(
                new VectorModel(weights, on.threads()),
                digest.digest(),
                Map.of("device", "cpu", "decoder", on.identity(table.spec())));
    }

    @Override
    public Decoder<?> decoder(long remembered) {
        return new VectorDecoder(model, remembered);
    }

    @Override
    public MicroBatchLoss loss(int[] block, int ignoreIndex, BooleanSupplier cancelled) {
        PagedCache cache = new PagedCache(model.spec());
        DoubleSummaryStatistics losses = new DoubleSummaryStatistics();
        while (cache.length() < block.length - 1) {
            int from = cache.length();
            int[] ids = Arrays.copyOfRange(block, from, Math.min(from + CHUNK, block.length - 1));
            model.read(List.of(new VectorModel.Part(cache, ids)), cancelled);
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
