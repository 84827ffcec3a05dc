/** The mapping from sample index to block, and the random generators that it uses. No I/O. */
package org.steelworks.data.order;
