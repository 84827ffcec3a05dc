/** Leaves, the gradient-accumulation groups of a step, and the fixed tree in which they are summed. */
package org.steelworks.core.leaf;
