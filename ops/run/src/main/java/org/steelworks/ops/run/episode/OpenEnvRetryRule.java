package org.steelworks.ops.run.episode;

import static org.steelworks.ops.run.episode.OpenEnvLimits.max;
import static org.steelworks.ops.run.episode.OpenEnvLimits.min;

import java.time.Duration;

/** Decides whether and when a batch of episodes is played again after a fault. */
final class OpenEnvRetryRule {
    /** As for reward programs. */
    static final int MAX_BROKEN = 3;

    /** A worker may wait for a full server this many times as long as its own longest batch took. */
    private static final int LONGEST_BATCH_FACTOR = 100;

    /** The same after a silence, when the server may be full of the worker's own sessions. */
    private static final int HUNG_BATCH_FACTOR = 10;

    /** A refused attempt holds sessions too. Pauses of this many times its length let one worker get all of its own. */
    private static final int REFUSED_ATTEMPT_FACTOR = 10;

    /**
     * The faults of one batch so far, including the latest.
     *
     * @param broken the number of attempts that broke off, or met silence
     * @param wasSilent whether an attempt met silence
     * @param streak the number of consecutive faults of the latest one's kind
     * @param streakTime the time since the first of those
     * @param attemptTime the length of the latest attempt
     * @param longestBatch the length of the longest batch that succeeded, or zero if none has
     */
    record Facts(
            EnvironmentFault fault,
            int episodes,
            int broken,
            boolean wasSilent,
            int streak,
            Duration streakTime,
            Duration attemptTime,
            Duration longestBatch) {}

    sealed interface Decision {}

    record Retry(Duration pause) implements Decision {}

    /** @param problem continues a sentence whose subject is the environment */
    record Fail(String problem) implements Decision {}

    private OpenEnvRetryRule() {}

    /** @param jitter a random number from 0 to 1 */
    static Decision decide(Facts facts, OpenEnvLimits limits, double jitter) {
        String problem = facts.fault().problem();
        return switch (facts.fault().kind()) {
            case UNUSABLE -> new Fail(problem);
            case FULL -> whenFull(facts, limits, jitter);
            case REFUSED -> facts.longestBatch().isZero() ? new Fail(problem) : whenDown(facts, limits, "");
            case UNREACHABLE -> whenDown(facts, limits, "; start the server, or correct the URL");
            case BROKEN, SILENT -> whenBroken(facts, limits);
        };
    }

    private static Decision whenBroken(Facts facts, OpenEnvLimits limits) {
        if (facts.broken() >= MAX_BROKEN) {
            return new Fail("failed " + MAX_BROKEN + " times on the same episodes. The last time, it "
                    + facts.fault().problem() + "; look at the server's log");
        }
        // The last attempt comes late, because a service that the server needs may be restarting.
        return new Retry(limits.pause().multipliedBy(facts.broken() == MAX_BROKEN - 1 ? 60 : 1));
    }

    private static Decision whenDown(Facts facts, OpenEnvLimits limits, String advice) {
        if (facts.streakTime().compareTo(limits.outage()) >= 0) {
            return new Fail("was unavailable for " + facts.streakTime().toSeconds() + " s. It "
                    + facts.fault().problem() + advice);
        }
        return new Retry(limits.pause().multipliedBy(Math.min(facts.streak(), 5)));
    }

    private static Decision whenFull(Facts facts, OpenEnvLimits limits, double jitter) {
        int capacity = facts.fault().capacity();
        if (capacity > 0 && capacity < facts.episodes()) {
            return new Fail("has a capacity of " + capacity + ", but " + facts.episodes()
                    + " episodes are played at once; start the server with max_concurrent_envs=" + facts.episodes()
                    + " or more, or lower the number of completions or the micro-batch size");
        }
        Duration hungLimit = max(limits.outage(), facts.longestBatch().multipliedBy(HUNG_BATCH_FACTOR));
        if (facts.wasSilent() && facts.streakTime().compareTo(hungLimit) >= 0) {
            return new Fail("did not answer, and was then full for "
                    + facts.streakTime().toSeconds() + " s. Its sessions may hang; look at its log, and restart it");
        }
        Duration limit = max(limits.full(), facts.longestBatch().multipliedBy(LONGEST_BATCH_FACTOR));
        if (facts.streakTime().compareTo(limit) >= 0) {
            return new Fail("was full for " + facts.streakTime().toSeconds()
                    + " s; end its other clients, or restart it with a higher max_concurrent_envs");
        }
        Duration longest =
                max(limits.pause().multipliedBy(2), facts.attemptTime().multipliedBy(REFUSED_ATTEMPT_FACTOR));
        Duration mean = min(longest, limits.pause().dividedBy(32).multipliedBy(1L << Math.min(facts.streak(), 20)));
        return new Retry(Duration.ofNanos((long) (mean.toNanos() * (0.5 + jitter))));
    }
}
