/** Copies files between nodes, clients and object storage. */
package org.steelworks.ops.transfer;
