/** Computes logits for given tokens. */
package org.steelworks.gpu.logits;
