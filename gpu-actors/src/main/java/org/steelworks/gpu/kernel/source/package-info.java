/** Assembles the TorchScript source of the kernels. */
package org.steelworks.gpu.kernel.source;
