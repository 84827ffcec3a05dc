/** Commands for benchmarks, fault drills and the lab. */
package org.steelworks.ops.cli.lab;
