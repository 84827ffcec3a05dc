package org.steelworks.core.device;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.Keyed;

/**
 * How far the weights after a step can be trusted.
 *
 * @param lastGoodStep for a doubtful step, the last step before the doubt. Otherwise 0
 * @param inherited whether the doubt concerns the run's start, so that computing its own steps again cannot lift it
 * @param devices the devices whose findings cause the doubt; see {@link Finding#device}. Empty for a dispute
 */
public record Trust(State state, Reason reason, long lastGoodStep, boolean inherited, List<String> devices) {
    /** The state of a run that has no record of its devices. */
    public static final Trust UNKNOWN = of(State.UNCHECKED, ReasonCode.TRUST_UNCHECKED.of(0));

    public enum State implements Keyed {
        /** Clean audits cover the work of every device. */
        AUDITED,
        /** Nothing speaks against the step. This is the ordinary state of a run with one worker. */
        UNCHECKED,
        DOUBTFUL
    }

    public Trust {
        devices = List.copyOf(devices);
    }

    static Trust of(State state, Reason reason) {
        return new Trust(state, reason, 0, false, List.of());
    }

    @JsonIgnore
    public boolean isDoubtful() {
        return state == State.DOUBTFUL;
    }

    /** Whether resuming the run computes the doubtful steps again. */
    @JsonIgnore
    public boolean isRepairable() {
        return isDoubtful() && !inherited;
    }
}
