package org.steelworks.gpu.model;

import java.util.List;
import org.steelworks.gpu.tensor.DeviceTensor;

/** A decoder layer's passes; the same object serves all layers. Device thread only. */
interface Layer {
    /** A forward pass and what its backward pass needs; owns all of it, the layer's input included. */
    interface Trace extends AutoCloseable {
        /** The layer's output; whoever takes it closes it. */
        DeviceTensor out();

        /** Stores the layer's flat gradients and gives the gradient of its input, which the caller owns. */
        DeviceTensor backward(DeviceTensor gradient, DeviceVectors sums, boolean adding);

        @Override
        void close();
    }

    /** Output without anything kept; the caller owns it. */
    DeviceTensor infer(DeviceVectors weights, int section, DeviceTensor input, DecoderLayer.Places places);

    /** Output with what the backward pass needs, which the caller owns; takes over {@code input}. */
    Trace trace(DeviceVectors weights, int section, DeviceTensor input, DecoderLayer.Places places);

    /**
     * Output at the positions after those that the caches hold, which take the new keys and values.
     *
     * @param caches like {@code pasts}, from {@link KvStore#arguments}
     */
    DeviceTensor extend(
            DeviceVectors weights,
            int section,
            DeviceTensor input,
            DecoderLayer.Places places,
            List<DeviceTensor> caches,
            DeviceTensor pasts);
}
