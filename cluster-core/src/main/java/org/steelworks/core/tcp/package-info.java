/** Sends gradients, weights and optimizer state between the workers of different machines over TCP. */
package org.steelworks.core.tcp;
