/** Reads byte ranges of local files for the transfer protocols. */
package org.steelworks.ops.transfer.range;
