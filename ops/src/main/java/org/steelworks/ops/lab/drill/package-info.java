/** Faults on purpose: one at a time on a cluster, or many at random on the machines of a lab, beside what is promised. */
package org.steelworks.ops.lab.drill;
