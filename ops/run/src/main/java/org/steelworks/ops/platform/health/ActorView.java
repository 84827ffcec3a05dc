package org.steelworks.ops.platform.health;

/**
 * A snapshot of one actor's health.
 *
 * @param path the path within its node's actor system
 * @param role a label with few distinct values, such as {@code job scheduler}
 * @param node the node that runs it
 * @param mailbox the number of queued messages
 * @param restarts the number of restarts by its supervisor
 * @param progressMs the wall-clock time of the last handled message, or 0 before the first
 * @param lastFailure the last failure, or null if there was none
 * @param oldestMs the age of the oldest queued message
 * @param handled the number of handled messages
 * @param busySeconds the total time spent handling them
 * @param job the job that it works for, or null
 * @param handlingMs how long its current message has taken so far, or 0 between messages
 */
public record ActorView(
        String path,
        String role,
        String node,
        State state,
        long mailbox,
        int restarts,
        long progressMs,
        String lastFailure,
        long oldestMs,
        long handled,
        double busySeconds,
        String job,
        long handlingMs)
        implements StatusMessage {

    /** The longer of the times that its current message has taken, and that its next message has waited. */
    public long delayMs() {
        return Math.max(handlingMs, oldestMs);
    }

    public enum State {
        RUNNING,
        /** The current message is taking unusually long. */
        BUSY,
        /** Failed; its supervisor starts it again. */
        RESTARTING,
        /** Ended normally. */
        STOPPED,
        /** Ended by a failure. */
        FAILED;

        public boolean ended() {
            return this == STOPPED || this == FAILED;
        }
    }
}
