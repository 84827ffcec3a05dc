package org.steelworks.core.step;

import java.util.BitSet;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;

/** Tracks a member's last decided and prepared steps and the generation of each. It persists across generations. */
final class StepProgress {
    private final BucketVersions buckets;
    private final UnrecordedSteps unrecorded;
    private final ValidationTracker validation;
    private final StepPort port;

    private long decided = -1;
    private long appliedSteps;
    private long decidedIn;
    private long prepared = -1;
    private long preparedIn;
    /** The newest generation whose base was adopted, or 0 before the first. */
    private long enteredIn;

    private Decision decision;
    /** The checkpoint or initial weights that buckets were last loaded from, or null. */
    private Base loadedFrom;

    StepProgress(BucketVersions buckets, UnrecordedSteps unrecorded, ValidationTracker validation, StepPort port) {
        this.buckets = buckets;
        this.unrecorded = unrecorded;
        this.validation = validation;
        this.port = port;
    }

    long decided() {
        return decided;
    }

    long prepared() {
        return prepared;
    }

    long appliedSteps() {
        return appliedSteps;
    }

    /** The last decided step, or null if this member does not know its decision. */
    StableStep lastStep() {
        boolean known = decision != null && decision.step() == decided;
        return known ? unrecorded.lastOr(decided, decision).of(decision) : null;
    }

    /** Whether a weights digest is due for the last decided step. */
    boolean isDigested(StepSpec spec) {
        return decided > 0 && decided % spec.weightsDigestEvery() == 0;
    }

    StopReport report() {
        return new StopReport(
                decided,
                appliedSteps,
                decidedIn,
                prepared,
                preparedIn,
                held(),
                decided < 0 ? new BitSet() : buckets.expectedWeightsOf(decided),
                enteredIn,
                decision,
                unrecorded.decisions());
    }

    /**
     * Returns the buckets whose optimizer state will be at the last decided step once pending updates and loads finish.
     */
    BitSet held() {
        return decided < 0 ? new BitSet() : buckets.expectedStatesOf(decided);
    }

    /**
     * Sets the last decided step to the plan's starting step.
     *
     * @param outdated whether this member's state was trained on data that has since been replaced
     */
    void adoptBase(GenerationPlan plan, boolean outdated) {
        Base base = plan.base();
        long target = base.step();
        boolean fromMembers = base.source() == Base.Source.MEMBERS;
        Decision baseDecision = plan.decision();
        boolean missedDecision =
                !outdated && decided == target - 1 && prepared == target && preparedIn == plan.decidedIn();
        if (fromMembers && missedDecision && baseDecision != null) {
            apply(StableStep.unmeasured(baseDecision), buckets.statesOf(decided));
            decidedIn = plan.decidedIn();
        } else if (!fromMembers || decided != target || outdated) {
            // Finished and pending loads of an earlier generation stay valid if the base is the same.
            if (decided != target || outdated || !base.equals(loadedFrom)) {
                buckets.invalidateAll();
                validation.reset();
            }
            loadedFrom = fromMembers ? null : base;
            decision = baseDecision;
            decidedIn = plan.decidedIn();
            unrecorded.clear();
        }
        decided = target;
        prepared = target;
        enteredIn = plan.generation().number();
        appliedSteps = base.appliedSteps();
        if (baseDecision != null && target > plan.recordedThrough() && unrecorded.last() < target) {
            decision = baseDecision;
            decidedIn = plan.decidedIn();
            unrecorded.add(StableStep.unmeasured(baseDecision));
        }
    }

    void prepare(long step, long generation) {
        prepared = step;
        preparedIn = generation;
    }

    void decide(long step, long generation, Decision outcome) {
        decided = step;
        decidedIn = generation;
        appliedSteps = outcome.appliedSteps();
    }

    /** Starts the optimizer update of the given buckets. */
    void apply(StableStep step, BitSet targetBuckets) {
        decision = step.decision();
        validation.reset();
        unrecorded.add(step);
        port.apply(decision, buckets.startUpdate(targetBuckets));
    }
}
