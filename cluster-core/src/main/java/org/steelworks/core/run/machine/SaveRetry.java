package org.steelworks.core.run.machine;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Which checkpoints are being written, when one that could not be is tried again, and what is said of it meanwhile. A save
 * that a new generation ended was no failure: that generation begins with another one. While the run trains each try costs a
 * generation, so that the pauses grow longer than at its last step, where it has nothing else to do.
 */
final class SaveRetry {
    /** Pause after the first failure; each further one in a row doubles it. */
    static final long FIRST_NS = 2_000_000_000L;
    /** Longest pause at the run's last step. */
    static final long LONGEST_AT_END_NS = 30_000_000_000L;
    /** Longest pause while steps go on. */
    static final long LONGEST_NS = 300_000_000_000L;

    private final TreeSet<Long> underWay = new TreeSet<>();
    private int failures;
    private long step = -1;
    private Reason why = Reason.NONE;
    private boolean atEnd;
    private long dueNs = -1;

    /** Members save the state after {@code ofStep}; that it failed may have been heard before. */
    void begun(long ofStep) {
        if (failures == 0 || ofStep > step) {
            underWay.add(ofStep);
            dueNs = -1;
        }
    }

    /**
     * Whatever was under way is given up.
     *
     * @param base step that the generation saves first, or -1 for none
     */
    void generation(long base) {
        underWay.clear();
        dueNs = -1;
        if (base >= 0) {
            underWay.add(base);
        }
    }

    /**
     * A save failed. While an older one is still being written that one decides.
     *
     * @param last whether the run has no further step
     */
    void failed(long ofStep, Reason reason, boolean last, long nowNs) {
        underWay.remove(ofStep);
        failures++;
        step = ofStep;
        why = reason;
        atEnd = last;
        long longest = last ? LONGEST_AT_END_NS : LONGEST_NS;
        dueNs = underWay.isEmpty() ? nowNs + Math.min(longest, FIRST_NS << Math.min(failures - 1, 20)) : -1;
    }

    /** A checkpoint is there. One of an older step than the run's last shows that the last can be written too. */
    void published(long ofStep, long nowNs) {
        underWay.headSet(ofStep, true).clear();
        failures = 0;
        dueNs = atEnd && ofStep < step ? nowNs : -1;
    }

    /** A save was given up, and nobody depends on it. */
    void abandoned(long ofStep) {
        underWay.remove(ofStep);
    }

    Set<Long> underWay() {
        return Collections.unmodifiableSet(underWay);
    }

    /** Whether a save has failed and has not been made up for. */
    boolean hasFailed() {
        return failures > 0 || dueNs >= 0;
    }

    /** Whether the next generation has to save what it starts from. */
    boolean owed() {
        return hasFailed() || !underWay.isEmpty();
    }

    boolean due(long nowNs) {
        return dueNs >= 0 && nowNs >= dueNs;
    }

    /** For people, why there is no checkpoint; empty where the newest save did not fail. */
    Reason trouble() {
        if (failures == 0) {
            return Reason.NONE;
        }
        return (atEnd ? ReasonCode.LAST_SAVE_FAILED : ReasonCode.SAVE_FAILED).of(step, why);
    }
}
