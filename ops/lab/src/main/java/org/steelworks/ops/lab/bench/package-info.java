/** Benchmarks that compare Steelworks with a baseline in the same run. */
package org.steelworks.ops.lab.bench;
