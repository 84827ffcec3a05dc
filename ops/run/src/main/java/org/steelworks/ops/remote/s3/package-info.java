/** The client for S3-compatible storage, and the mirroring of a job's inputs and outputs. */
package org.steelworks.ops.remote.s3;
