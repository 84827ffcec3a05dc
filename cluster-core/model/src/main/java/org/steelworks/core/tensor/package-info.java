/** Data types and flat tensors, independent of the compute engine. */
package org.steelworks.core.tensor;
