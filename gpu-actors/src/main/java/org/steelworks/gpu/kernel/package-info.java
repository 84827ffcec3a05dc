/** Compiles and runs TorchScript kernels on a device thread. */
package org.steelworks.gpu.kernel;
