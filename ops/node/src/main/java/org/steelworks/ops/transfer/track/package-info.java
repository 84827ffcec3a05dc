/** Sends a run's recipe, metrics and state from its folder to an experiment tracker. */
package org.steelworks.ops.transfer.track;
