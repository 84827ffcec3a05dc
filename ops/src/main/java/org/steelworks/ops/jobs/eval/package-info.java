/**
 * Jobs whose work processes on the cluster's machines do, while the job's node keeps what came of it: they score a model, or verify
 * the steps of a run.
 */
package org.steelworks.ops.jobs.eval;
