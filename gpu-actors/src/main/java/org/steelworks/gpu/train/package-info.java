/** Computes the gradient of one leaf. */
package org.steelworks.gpu.train;
