/** Prometheus metrics of a node. */
package org.steelworks.ops.node.metrics;
