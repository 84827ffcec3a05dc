/** Tensors on the host and on a device. */
package org.steelworks.gpu.tensor;
