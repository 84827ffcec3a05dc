package org.steelworks.ops.run.files;

import java.time.Duration;
import java.util.Optional;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Decides from the files in its folder whether a run has ended. */
final class RunEndRule {
    /** A run without a coordinator counts as ended after this long. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

    private RunEndRule() {}

    /**
     * Returns why the run has ended, or empty if more steps are expected.
     *
     * @param type the type of its last event, or empty
     * @param reason that event's reason
     * @param idleTime the time since its last step or event, or zero if a coordinator holds its folder
     */
    static Optional<String> endReason(String type, Reason reason, Duration idleTime) {
        if (reason.is(ReasonCode.PAUSED) || reason.is(ReasonCode.HALVING_HALT)) {
            return Optional.empty();
        }
        boolean suspended = reason.is(ReasonCode.SUSPENDED);
        if (type.equals("failed") || (type.equals("ended") && !suspended)) {
            return Optional.of(reason.english());
        }
        return idleTime.compareTo(IDLE_TIMEOUT) < 0
                ? Optional.empty()
                : Optional.of((suspended ? "its node shut down" : "it was interrupted") + ", and for "
                        + IDLE_TIMEOUT.toMinutes() + " minutes nobody has resumed it");
    }
}
