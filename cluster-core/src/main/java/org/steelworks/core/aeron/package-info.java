/** The data plane: sends gradients, weights and token blocks over Aeron or TCP, or through shared memory within a machine. */
package org.steelworks.core.aeron;
