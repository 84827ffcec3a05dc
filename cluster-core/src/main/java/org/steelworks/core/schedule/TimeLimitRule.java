package org.steelworks.core.schedule;

import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Decides which time limit a job gets, and when it is stopped. Limits are in seconds, and 0 means none. */
public final class TimeLimitRule {
    private static final long MINUTE = 60;
    private static final long HOUR = 3600;
    private static final long DAY = 86_400;

    private TimeLimitRule() {}

    /** The answer to a submission or a resume. */
    public sealed interface Outcome {}

    /** The job keeps its limit, or stays without one. */
    public record Keep() implements Outcome {}

    public record Limit(long seconds) implements Outcome {}

    public record Refuse(String reason, String hint) implements Outcome {}

    /** What the scheduler does about an active job. */
    public enum Action {
        NONE,
        /** Journal the time so far. */
        COUNT,
        STOP
    }

    /**
     * Decides the limit of a job that is submitted or resumed.
     *
     * @param time null if the job has had no limit
     * @param maximum that of the caller's token
     */
    public static Outcome decide(RunningTime time, long asked, long maximum) {
        if (maximum > 0 && asked > maximum) {
            return new Refuse(
                    "the time limit is " + text(asked) + ", and this token allows at most " + text(maximum),
                    time == null
                            ? "Give a lower limit, or ask an administrator for another token"
                            : "Ask an operator to resume the job");
        }
        if (time == null) {
            long seconds = asked > 0 ? asked : maximum;
            return seconds > 0 ? new Limit(seconds) : new Keep();
        }
        long seconds = asked > 0 ? asked : time.limitSeconds();
        if (time.withLimit(seconds).hasRunOut()) {
            long next = extension(time, maximum);
            return new Refuse(
                    "the job has run for " + usedText(time) + ", which uses up a time limit of " + text(seconds),
                    maximum > 0 && next > maximum
                            ? "This token allows at most " + text(maximum) + ". Ask an operator to resume the job"
                            : "Resume it with a higher total, such as --time-limit " + text(next));
        }
        return seconds == time.limitSeconds() ? new Keep() : new Limit(seconds);
    }

    /** @param stopping whether the job has already been asked to stop */
    public static Action act(RunningTime time, boolean stopping, long nowMs) {
        if (!stopping && time.at(nowMs).hasRunOut()) {
            return Action.STOP;
        }
        return time.needsCount(nowMs) ? Action.COUNT : Action.NONE;
    }

    /** Why a job stops. A pipeline's stage gets the pipeline's reason. */
    public static Reason reason(JobId job, RunningTime time) {
        return ReasonCode.TIME_LIMIT.of(text(time.limitSeconds()), job);
    }

    /** Proposes a limit that leaves time: the next multiple of the present one, within the maximum if that leaves time. */
    public static long extension(RunningTime time, long maximum) {
        long multiple = (time.usedSeconds() / time.limitSeconds() + 1) * time.limitSeconds();
        return maximum > time.usedSeconds() ? Math.min(multiple, maximum) : multiple;
    }

    /** Writes a duration as the command line takes it, such as {@code 90m}. */
    public static String text(long seconds) {
        if (seconds == 0 || seconds % MINUTE != 0) {
            return seconds + "s";
        }
        if (seconds % HOUR != 0) {
            return seconds / MINUTE + "m";
        }
        return seconds % DAY != 0 ? seconds / HOUR + "h" : seconds / DAY + "d";
    }

    /** Writes the running time so far. From ten minutes on, it leaves out the seconds. */
    public static String usedText(RunningTime time) {
        long seconds = time.usedSeconds();
        if (seconds < 10 * MINUTE) {
            return text(seconds);
        }
        long minutes = seconds % HOUR / MINUTE;
        return seconds < HOUR ? minutes + "m" : seconds / HOUR + "h" + (minutes == 0 ? "" : " " + minutes + "m");
    }
}
