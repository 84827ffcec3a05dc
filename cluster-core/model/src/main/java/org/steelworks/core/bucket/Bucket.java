package org.steelworks.core.bucket;

/**
 * A contiguous range of one flattened parameter vector. Gradient reduction, optimizer updates, replication, transfers,
 * checkpoints and verification all work bucket by bucket.
 *
 * @param ordinal the index in {@link BucketPlan#buckets()}
 * @param vector the index of the flat vector
 * @param offset the index of the first element in the vector
 * @param length the number of elements, at most 2^20
 */
public record Bucket(int ordinal, int vector, long offset, int length) {}
