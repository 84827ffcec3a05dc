package org.steelworks.gpu.model;

import java.util.List;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * The forward and backward passes of a decoder layer. One instance serves all layers: {@code section} (the layer index
 * plus one) selects the weights. Device thread only.
 */
interface Layer {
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
    DeviceTensor forwardNoGrad(
            DeviceVectors weights, int section, DeviceTensor input, DecoderLayer.PositionInfo positions);

    /**
     * Runs the forward pass and saves its activations. The caller owns the trace, which takes ownership of
     * {@code input}.
     */
    SavedActivations forwardWithGrad(
            DeviceVectors weights, int section, DeviceTensor input, DecoderLayer.PositionInfo positions);

    /**
     * Runs the forward pass on new positions and appends their keys and values to the caches.
     *
     * @param caches the cache tensors from {@link KvStore#arguments}, which also provides {@code pastPositions}
     */
    DeviceTensor forwardWithCache(
            DeviceVectors weights,
            int section,
            DeviceTensor input,
            DecoderLayer.PositionInfo positions,
            List<DeviceTensor> caches,
            DeviceTensor pastPositions);
}
