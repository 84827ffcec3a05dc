package org.steelworks.gpu.model;

import org.steelworks.gpu.tensor.DeviceTensor;

/** A layer's matmul vector that exists as a tensor only while it is in use. Device thread only. */
interface LayerMatrices {
    /** Returns the whole vector in the matmul dtype. The caller owns it. */
    DeviceTensor expand();
}
