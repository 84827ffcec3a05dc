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

    /** Computes the log-likelihood of each continuation. Each result is independent of the other continuations. */
    List<Likelihood> likelihoods(List<Continuation> continuations, BooleanSupplier cancelled);

    /** Returns the device properties that affect numerical results. */
    Map<String, String> deviceProperties();

    /** The digest of all weights. */
    Digest128 digest();

    @Override
    void close();
}
