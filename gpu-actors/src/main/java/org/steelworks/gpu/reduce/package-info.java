/** Sums gradients in a fixed order. */
package org.steelworks.gpu.reduce;
