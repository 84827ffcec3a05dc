/** Finds or downloads a PyTorch for CUDA, and compiles the bridge for it. */
package org.steelworks.ops.admin.cuda;
