/** Clients for the model hub and for S3-compatible storage. */
package org.steelworks.ops.remote;
