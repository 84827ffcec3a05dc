package org.steelworks.eval.inference;

import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.steelworks.core.digest.Digest128;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.model.MicroBatchLoss;

/** A model's weights, and what computes with them. All methods but {@link #digest} are for its device thread. */
interface Backend extends AutoCloseable {
    /** @param remembered bytes of its prefix cache */
    Decoder<?> decoder(long remembered);

    /** Cross-entropy of a block, each token but the first given those before it. */
    MicroBatchLoss loss(int[] block, int ignoreIndex, BooleanSupplier cancelled);

    /** The likelihood of each continuation, which does not depend on the others. */
    List<Likelihood> likelihoods(List<Continuation> continuations, BooleanSupplier cancelled);

    /** What results depend on besides weights and arguments. */
    Map<String, String> facts();

    /** Of all weights. */
    Digest128 digest();

    @Override
    void close();
}
