package org.steelworks.ops.remote.s3;

import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.steelworks.core.s3.S3Url;

/** Receives the progress of a folder transfer. */
public interface S3Progress {
    S3Progress NONE = (url, done, total) -> {};

    /** Called by one thread at a time. An exception stops the transfer. */
    void onProgress(S3Url url, long done, long total);

    /**
     * Reports zero progress, and returns a thread-safe consumer of byte increments that reports at most once a second.
     */
    default LongConsumer counting(S3Url url, long total) {
        onProgress(url, 0, total);
        return new LongConsumer() {
            private long done;
            private long reportedNs = System.nanoTime();

            @Override
            public synchronized void accept(long delta) {
                done += delta;
                if (System.nanoTime() - reportedNs >= TimeUnit.SECONDS.toNanos(1)) {
                    reportedNs = System.nanoTime();
                    onProgress(url, done, total);
                }
            }
        };
    }
}
