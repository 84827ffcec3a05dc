package org.steelworks.ops.run.files;

import java.time.Duration;
import java.util.Optional;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Whether a run has ended, by the files in its folder. */
final class RunEndRule {
    /** Time that a run without a coordinator has to be resumed. */
    static final Duration SILENCE = Duration.ofMinutes(10);

    private RunEndRule() {}

    /**
     * Why no more steps are to be expected; empty while they are.
     *
     * @param type of its last event, or empty
     * @param reason of that event
     * @param silence since its last sign of life: a step, an event, or a coordinator that holds its folder
     */
    static Optional<String> why(String type, Reason reason, Duration silence) {
        boolean suspended = reason.is(ReasonCode.SUSPENDED);
        if (type.equals("failed") || (type.equals("ended") && !suspended)) {
            return Optional.of(reason.english());
        }
        return silence.compareTo(SILENCE) < 0
                ? Optional.empty()
                : Optional.of((suspended ? "its node shut down" : "it was interrupted") + ", and for "
                        + SILENCE.toMinutes() + " minutes nobody has resumed it");
    }
}
