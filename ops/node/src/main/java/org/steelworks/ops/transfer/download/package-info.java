/**
 * Sends a job's model or results as a tar archive. The archive is never written to a disk: any block of it is computed on
 * demand from the job's files, on the control node that runs the jobs.
 */
package org.steelworks.ops.transfer.download;
