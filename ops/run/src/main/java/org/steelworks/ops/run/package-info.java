/** Reads and writes a run's folder: inputs, data, metrics, replays and exports. */
package org.steelworks.ops.run;
