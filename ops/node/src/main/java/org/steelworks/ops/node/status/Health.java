package org.steelworks.ops.node.status;

import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.reason.Reason;

/**
 * What a status board has observed of one machine, actor or worker.
 *
 * @param sinceMs when the condition began, or 0 if that is unknown
 * @param failures the number of failures, of which {@code recent} has the newest ones, newest first
 */
public record Health(Condition condition, long sinceMs, HourStrip strip, int failures, List<Failure> recent) {
    static final Health UNKNOWN = new Health(Condition.IDLE, 0, HourStrip.EMPTY, 0, List.of());
    static final int MAX_RECENT = 3;

    /**
     * A restart of an actor or a worker, or the moment at which a machine stopped answering.
     *
     * @param atMs 0 if it happened before the board started
     * @param cause empty for a machine
     * @param jobs the jobs that it was working for
     */
    public record Failure(long atMs, Reason cause, List<String> jobs) {}

    /** Returns this health itself if the observation changes nothing. */
    Health observed(Condition now, long beganMs, long mailbox, long nowMs) {
        HourStrip next = strip.with(nowMs, new HourStrip.Cell(now, mailbox));
        boolean continues = now == condition && sinceMs != 0;
        return continues && next.equals(strip)
                ? this
                : new Health(now, continues ? sinceMs : beganMs, next, failures, recent);
    }

    Health failed(Failure failure) {
        return new Health(
                condition,
                sinceMs,
                failure.atMs() == 0 ? strip : strip.with(failure.atMs(), new HourStrip.Cell(Condition.RESTARTING, 0)),
                failures + 1,
                Stream.concat(Stream.of(failure), recent.stream())
                        .limit(MAX_RECENT)
                        .toList());
    }
}
