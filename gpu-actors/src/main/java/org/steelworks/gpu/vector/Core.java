package org.steelworks.gpu.vector;

/**
 * What a block computes between its projections. Each class is the counterpart of a core in {@code kernels/cores.ts}.
 * The result of a row must not depend on how the tokens are divided into passes, or the work among threads.
 */
interface Core {
    /**
     * Computes the rows of a pass, and advances its layer in their caches.
     *
     * @param z the result of the input projections, which the core may overwrite
     * @param u receives the core's result, and has room for it
     */
    void forward(Pass pass, Activations z, Activations u);
}
