/** Builds a node or a worker process from its settings. The only package that knows all parts of a node. */
package org.steelworks.ops.node.wiring;
