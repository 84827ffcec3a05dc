/** Benchmarks, each of which measures this program beside a baseline in one run. */
package org.steelworks.ops.lab.bench;
