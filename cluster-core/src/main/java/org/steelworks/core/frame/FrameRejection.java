package org.steelworks.core.frame;

/** The reason a frame was rejected. Rejections are counted, and are not errors of the receiver. */
public enum FrameRejection {
    /** The frame was accepted. */
    NONE,
    /** Shorter than a header. */
    SHORT,
    /** The schema ID or template ID does not match. */
    FOREIGN,
    /** A frame of another version of the schema. */
    VERSION,
    /** An unknown kind or form. */
    KIND,
    /** Lengths and offset contradict one another or the frame. */
    BOUNDS,
    /** Not encrypted with the cluster's secret. */
    SEAL,
    /** The frame was corrupted in transit. */
    CHECKSUM,
    /** The frame belongs to a run in which this process does not take part. */
    OTHER_RUN,
    /** The frame belongs to an earlier generation. */
    STALE,
    /** The item is already complete, or was not expected. */
    UNWANTED,
    /** The total length differs from that in the item's first frame. */
    CONFLICT,
    /** The item has too many gaps to track. It will be requested again. */
    SCATTERED,
    /** The referenced shared memory has been freed or reused. */
    MOVED
}
