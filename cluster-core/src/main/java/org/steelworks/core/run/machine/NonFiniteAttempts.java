package org.steelworks.core.run.machine;

import java.util.HashSet;
import java.util.Set;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.protocol.StepNotice;

/**
 * Tracks retries of a step that produced NaN or infinity. Bit-identical results in two attempts indicate a data or
 * numerical problem. Differing results indicate a faulty device.
 */
final class NonFiniteAttempts {
    private static final int MAX_ATTEMPTS = 3;

    /** The conclusion after an attempt. */
    enum Diagnosis {
        /** The result is identical to that of an earlier attempt, on any workers. */
        REPRODUCIBLE,
        /** Every allowed attempt gave a different result. */
        NOT_REPRODUCIBLE,
        /** Inconclusive: other workers should recompute the step. */
        UNDECIDED
    }

    private final Set<Digest128> seenDigests = new HashSet<>();
    private long step = -1;
    private int attempts;

    Diagnosis recordAttempt(StepNotice.NonFinite notice) {
        if (notice.step() != step) {
            step = notice.step();
            attempts = 0;
            seenDigests.clear();
        }
        attempts++;
        if (!seenDigests.add(notice.digest())) {
            return Diagnosis.REPRODUCIBLE;
        }
        return attempts >= MAX_ATTEMPTS ? Diagnosis.NOT_REPRODUCIBLE : Diagnosis.UNDECIDED;
    }

    /** Returns the number of attempts at the current step. */
    int attempts() {
        return attempts;
    }

    /** Resets the attempts, because steps use different samples from now on. */
    void reset() {
        step = -1;
    }
}
