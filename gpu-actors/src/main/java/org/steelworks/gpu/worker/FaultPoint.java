package org.steelworks.gpu.worker;

/** The moments of a step at which a test can delay a worker or damage its memory. */
public enum FaultPoint {
    /** The update thread is about to update buckets that no forward pass waits for. */
    BEFORE_REPLICA_UPDATE,
    /** The agent thread has written a bucket into the machine's weights, and has not announced it yet. */
    AFTER_SHARING_WEIGHTS
}
