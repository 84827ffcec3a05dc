/** The training job, which connects a run's files, data feed and coordinator. */
package org.steelworks.ops.jobs.train;
