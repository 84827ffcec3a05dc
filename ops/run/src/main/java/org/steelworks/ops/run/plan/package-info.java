/** Measurements from which the time of a training step is estimated. */
package org.steelworks.ops.run.plan;
