/**
 * Fault injection: single faults on a cluster, or random campaigns in a lab. Recovery times are compared with the
 * promised ones.
 */
package org.steelworks.ops.lab.drill;
