package org.steelworks.core.progress;

/**
 * A worker's progress counters, used for hang detection. Only changes matter, not absolute values.
 *
 * @param activity the worker's current activity
 * @param done the count of finished kernel calls, bucket reads, and device operations started or finished
 * @param cpuNs the CPU time of the device thread, which also advances during a long kernel call
 * @param received the count of weight, gradient and file chunks received from other workers or machines
 */
public record Progress(Activity activity, long done, long cpuNs, long received) {
    /** A worker that has done nothing yet. */
    public static final Progress NONE = new Progress(Activity.IDLE, 0, 0, 0);

    public Progress withActivity(Activity newActivity) {
        return new Progress(newActivity, done, cpuNs, received);
    }

    public Progress plusReceived(long chunks) {
        return new Progress(activity, done, cpuNs, received + chunks);
    }
}
