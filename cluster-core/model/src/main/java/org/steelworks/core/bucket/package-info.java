/** Cuts the parameters into buckets, the units of gradient reduction and of sharded optimizer state. */
package org.steelworks.core.bucket;
