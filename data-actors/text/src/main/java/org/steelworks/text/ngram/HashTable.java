package org.steelworks.text.ngram;

import org.steelworks.text.bytes.LargeBytes;

/**
 * A linear-probing hash table in a byte buffer. Each bucket has a 64-bit key, which is 0 if the bucket is free, and a
 * value. The keys are already hashes.
 *
 * @param start the table's offset, a multiple of 4
 * @param stride the bucket size in bytes, a multiple of 4
 */
record HashTable(LargeBytes bytes, long start, long buckets, int stride) {
    static final long ABSENT = -1;

    /**
     * The number of buckets that KenLM allocates for this many entries. It is computed in float32, and leaves at least
     * one bucket free.
     */
    static long buckets(long entries, float multiplier) {
        return Math.max(entries + 1, (long) (multiplier * (float) entries));
    }

    /** The offset of the key's value, or {@link #ABSENT}. */
    long find(long key) {
        long bucket = Long.remainderUnsigned(key, buckets);
        // A valid table has a free bucket. The bound prevents an infinite loop on a corrupt one.
        for (long probes = 0; probes < buckets; probes++) {
            long offset = start + bucket * stride;
            long storedKey = bytes.getLong(offset);
            if (storedKey == key) {
                return offset + Long.BYTES;
            }
            if (storedKey == 0) {
                return ABSENT;
            }
            bucket = bucket + 1 == buckets ? 0 : bucket + 1;
        }
        return ABSENT;
    }

    /**
     * Inserts the key into the first free bucket, without checking for duplicates.
     *
     * @return the offset of its value
     * @throws InvalidLanguageModel if this would fill the last free bucket
     */
    long insert(long key, long entriesBefore) throws InvalidLanguageModel {
        if (entriesBefore + 1 >= buckets) {
            throw new InvalidLanguageModel("a table of " + buckets
                    + " slots is full, since the model lacks the endings of too many of its n-grams; write the "
                    + "model again without pruning single n-grams");
        }
        long bucket = Long.remainderUnsigned(key, buckets);
        while (bytes.getLong(start + bucket * stride) != 0) {
            bucket = bucket + 1 == buckets ? 0 : bucket + 1;
        }
        long offset = start + bucket * stride;
        bytes.putLong(offset, key);
        return offset + Long.BYTES;
    }
}
