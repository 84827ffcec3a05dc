/**
 * Jobs that score a model or verify a run's steps. Processes across the cluster do the work, and the job's node stores
 * the results.
 */
package org.steelworks.ops.jobs.eval;
