package org.steelworks.core.progress;

/**
 * A worker's progress counters. Only their changes have a meaning.
 *
 * @param activity what the worker is doing now
 * @param done kernel calls finished, buckets read and device operations started or finished
 * @param cpuNs CPU time of the device thread; it advances inside a long kernel call
 * @param received pieces of weights, gradients and files that arrived from other workers or machines
 */
public record Progress(Activity activity, long done, long cpuNs, long received) {
    /** A worker that has done nothing yet. */
    public static final Progress NONE = new Progress(Activity.IDLE, 0, 0, 0);

    public Progress withActivity(Activity other) {
        return new Progress(other, done, cpuNs, received);
    }

    public Progress plusReceived(long pieces) {
        return new Progress(activity, done, cpuNs, received + pieces);
    }
}
