/** Jobs and runs of kind {@code pipeline}: recipes that run one after another, each from the model of the one before. */
package org.steelworks.ops.jobs.pipeline;
