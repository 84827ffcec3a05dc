package org.steelworks.ops.node.status;

import org.steelworks.core.spec.Keyed;

/** How a machine, an actor or a worker slot is doing, from best to worst. */
public enum Condition implements Keyed {
    /** It has nothing to do. */
    IDLE,
    WORKING,
    STARTING,
    /** One message takes over a second, or other programs have the memory of a worker's GPU. */
    BUSY,
    /** Its mailbox is long. */
    BEHIND,
    EXCLUDED,
    RESTARTING,
    /** It has a message, and does not finish it. */
    STUCK,
    FAILED,
    UNREACHABLE;

    public boolean isProblem() {
        return compareTo(BEHIND) >= 0;
    }

    Condition orWorse(Condition other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
