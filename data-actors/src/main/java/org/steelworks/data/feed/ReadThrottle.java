package org.steelworks.data.feed;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import org.steelworks.core.digest.Sha256;

/** Limits a thread's read rate. Call it with the size of each read. */
final class ReadThrottle implements LongConsumer {
    private final long bytesPerSecond;
    private long nextReadNs = System.nanoTime();

    ReadThrottle(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    @Override
    public void accept(long bytes) {
        // Charge at least one buffer per read to account for the seek. Slow reads earn no credit for a later burst.
        nextReadNs += Math.max(bytes, Sha256.BUFFER_BYTES) * 1_000_000_000L / bytesPerSecond;
        long now = System.nanoTime();
        if (nextReadNs - now > 0) {
            LockSupport.parkNanos(nextReadNs - now);
        } else {
            nextReadNs = now;
        }
    }
}
