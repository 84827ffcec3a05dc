package org.steelworks.gpu.model;

import org.steelworks.gpu.tensor.DeviceTensor;

/** The layers' own embeddings, if they are not on the device. Device thread only. */
interface LayerRows {
    /**
     * Returns the tokens' rows of all layers, with the shape and the device of the context. The caller owns them.
     */
    DeviceTensor of(DeviceTensor context, DeviceTensor ids);
}
