package org.steelworks.core.device;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.Keyed;

/**
 * How far the weights after a step can be trusted.
 *
 * @param lastGoodStep for a doubtful step, the last step before the doubt. Otherwise 0
 * @param inherited whether the doubt concerns the run's start, so that computing its own steps again cannot lift it
 * @param devices the devices whose findings cause the doubt, or have revoked audits; see {@link Finding#device}. Empty for a dispute
 */
public record Trust(State state, Reason reason, long lastGoodStep, boolean inherited, List<String> devices) {
    /** The state of a run that has no record of its devices. */
    public static final Trust UNKNOWN = of(State.UNCHECKED, ReasonCode.TRUST_UNCHECKED.of(0));

    public enum State implements Keyed {
        /** Every device passed an audit after its work, and none has been found faulty. */
        AUDITED,
        /** Audits do not vouch for the step, and no finding doubts it. This is the ordinary state of a run with one worker. */
        UNCHECKED,
        DOUBTFUL
    }

    /** An inclusive range of steps. */
    public record Steps(long from, long to) {}

    public Trust {
        devices = List.copyOf(devices);
    }

    static Trust of(State state, Reason reason) {
        return new Trust(state, reason, 0, false, List.of());
    }

    /** Returns the state of an audited run whose folder cannot tell whether a finding concerns it. */
    public static Trust unreviewed(String folder) {
        return of(State.UNCHECKED, ReasonCode.TRUST_UNREVIEWED.of(folder));
    }

    @JsonIgnore
    public boolean isDoubtful() {
        return state == State.DOUBTFUL;
    }

    /** Whether the steps are unchecked because a device that may have computed them was found faulty later. */
    @JsonIgnore
    public boolean isRevoked() {
        return reason.is(ReasonCode.TRUST_START_REVOKED) || revokedSteps().isPresent();
    }

    /** Whether a finding or a dispute speaks against the steps. */
    @JsonIgnore
    public boolean isMarked() {
        return isDoubtful() || isRevoked();
    }

    /** Returns the range of the run's own revoked steps. Empty if a doubt or the run's start decides the state. */
    public Optional<Steps> revokedSteps() {
        if (!reason.is(ReasonCode.TRUST_REVOKED) && !reason.is(ReasonCode.TRUST_REVOKED_UNKNOWN)) {
            return Optional.empty();
        }
        List<Reason> arguments = reason.arguments();
        return Optional.of(new Steps(
                Long.parseLong(arguments.get(0).literal()),
                Long.parseLong(arguments.get(1).literal())));
    }

    /** Whether resuming the run computes the doubtful steps again. */
    @JsonIgnore
    public boolean isRepairable() {
        return isDoubtful() && !inherited;
    }

    /** Whether a resume would compute steps of a finished run again. */
    public boolean hasStepsToRepeat() {
        return isRepairable() || revokedSteps().isPresent();
    }
}
