package org.steelworks.gpu.model;

import org.steelworks.gpu.cache.KvStore;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * The forward and backward passes of a decoder layer. One instance serves all layers: {@code section} (the layer index
 * plus one) selects the weights. Device thread only.
 */
interface Layer {
    /** The positional inputs of a pass. Their type selects the implementation that computes the pass. */
    sealed interface Positions permits DecoderLayer.PositionInfo, BlockLayer.Positions {}

    /** The saved state of a forward pass. It owns all tensors needed for backward, including the layer's input. */
    interface SavedActivations extends AutoCloseable {
        /** The layer's output. The caller must close it. */
        DeviceTensor out();

        /**
         * Runs the backward pass. Writes the parameter gradients to {@code parameterGradients}, or adds them if {@code accumulate} is
         * set. Returns the input gradient, which the caller owns.
         */
        DeviceTensor backward(DeviceTensor gradOutput, DeviceVectors parameterGradients, boolean accumulate);

        @Override
        void close();
    }

    /** Runs the forward pass without saving activations. The caller owns the output. */
    DeviceTensor forwardNoGrad(DeviceVectors weights, int section, DeviceTensor input, Positions positions);

    /**
     * Runs the forward pass and saves its activations. The caller owns the trace, which takes ownership of
     * {@code input}.
     */
    SavedActivations forwardWithGrad(DeviceVectors weights, int section, DeviceTensor input, Positions positions);

    /**
     * Runs the forward pass on new positions and adds them to the caches.
     */
    DeviceTensor forwardWithCache(
            DeviceVectors weights, int section, DeviceTensor input, Positions positions, KvStore.Arguments cached);
}
