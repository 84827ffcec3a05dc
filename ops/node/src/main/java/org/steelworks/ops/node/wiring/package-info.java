/**
 * Builds a node or a worker process from its settings. This is the only package that depends on all parts of a node.
 */
package org.steelworks.ops.node.wiring;
