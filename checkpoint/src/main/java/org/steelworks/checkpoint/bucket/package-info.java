/** Writes and reads the weights and optimizer state of buckets. */
package org.steelworks.checkpoint.bucket;
