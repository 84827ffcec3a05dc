package org.steelworks.eval.inference;

import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.steelworks.core.digest.Digest128;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.model.MicroBatchLoss;

/**
 * Holds a model's weights and runs inference on them. All methods except {@link #digest} must be called on the device
 * thread.
 */
interface Backend extends AutoCloseable {
    /** @param prefixCacheBytes the size of the decoder's prefix cache in bytes */
    Decoder<?> decoder(long prefixCacheBytes);

    /** Computes the next-token cross-entropy of a block. */
    MicroBatchLoss loss(int[] block, int ignoreIndex, BooleanSupplier cancelled);

    /** The likelihood of each continuation, which does not depend on the others. */
    List<Likelihood> likelihoods(List<Continuation> continuations, BooleanSupplier cancelled);

    /** The properties of the device that results depend on, besides weights and arguments. */
    Map<String, String> facts();

    /** The digest of all weights. */
    Digest128 digest();

    @Override
    void close();
}
