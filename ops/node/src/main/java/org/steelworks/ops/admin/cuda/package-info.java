/** Installs the CUDA build of libtorch. */
package org.steelworks.ops.admin.cuda;
