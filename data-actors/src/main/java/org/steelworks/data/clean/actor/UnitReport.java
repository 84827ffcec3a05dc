package org.steelworks.data.clean.actor;

import org.steelworks.core.kryo.WireMessage;
import org.steelworks.data.read.unit.UnitTally;

/**
 * The progress or result of an attempt at a unit. {@link Done}, {@link Failed} and {@link Returned} are final, but may
 * be sent more than once.
 */
sealed interface UnitReport extends WireMessage {
    String attempt();

    /** The number of the unit's bytes read from disk so far. */
    record Read(String attempt, long bytes) implements UnitReport {}

    /** The unit's output files are complete. */
    record Done(String attempt, UnitTally tally) implements UnitReport {}

    /** Processing failed with the error message {@code reason}. If it is {@code fatal}, the unit gets no further attempt. */
    record Failed(String attempt, String reason, boolean fatal) implements UnitReport {
        Failed(String attempt, String reason) {
            this(attempt, reason, false);
        }
    }

    /** The node could not process the unit. This does not count as a failed attempt. */
    record Returned(String attempt, Why why, String reason) implements UnitReport {}

    /** Why a unit was returned. */
    enum Why {
        /** The node is at its limit of concurrent units. */
        BUSY,
        /** The node lacks what the unit needs, such as a file. */
        UNFIT,
        /** The node is gone. */
        LOST
    }
}
