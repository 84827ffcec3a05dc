/** Compiles the fused CUDA kernels, and makes them operators of libtorch. */
package org.steelworks.gpu.kernel.fused;
