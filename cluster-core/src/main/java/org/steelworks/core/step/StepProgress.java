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

    private long decidedStep = -1;
    private long appliedSteps;
    private long decidedGeneration;
    private long preparedStep = -1;
    private long preparedGeneration;
    /** The newest generation whose base was adopted, or 0 before the first. */
    private long enteredGeneration;

    private Decision decision;
    /** The checkpoint or initial weights that buckets were last loaded from, or null. */
    private Base loadedFrom;

    StepProgress(BucketVersions buckets, UnrecordedSteps unrecorded, ValidationTracker validation, StepPort port) {
        this.buckets = buckets;
        this.unrecorded = unrecorded;
        this.validation = validation;
        this.port = port;
    }

    long decidedStep() {
        return decidedStep;
    }

    long preparedStep() {
        return preparedStep;
    }

    long appliedSteps() {
        return appliedSteps;
    }

    /** The last decided step, or null if this member does not know its decision. */
    StableStep lastStep() {
        boolean known = decision != null && decision.step() == decidedStep;
        return known ? unrecorded.lastOrUnmeasured(decidedStep, decision).withDecision(decision) : null;
    }

    /** Whether a weights digest is due for the last decided step. */
    boolean isWeightsDigestDue(StepSpec spec) {
        return decidedStep > 0 && decidedStep % spec.weightsDigestEvery() == 0;
    }

    StopReport stopReport() {
        return new StopReport(
                decidedStep,
                appliedSteps,
                decidedGeneration,
                preparedStep,
                preparedGeneration,
                heldBuckets(),
                decidedStep < 0 ? new BitSet() : buckets.bucketsExpectingWeightsAt(decidedStep),
                enteredGeneration,
                decision,
                unrecorded.decisions());
    }

    /**
     * Returns the buckets whose optimizer state will be at the last decided step once pending updates and loads finish.
     */
    BitSet heldBuckets() {
        return decidedStep < 0 ? new BitSet() : buckets.bucketsExpectingStateAt(decidedStep);
    }

    /**
     * Sets the last decided step to the plan's starting step.
     *
     * @param outdated whether this member's state was trained on data that has since been replaced
     */
    void adoptBase(GenerationPlan plan, boolean outdated) {
        Base base = plan.base();
        long baseStep = base.step();
        boolean fromMembers = base.source() == Base.Source.MEMBERS;
        Decision baseDecision = plan.decision();
        boolean missedDecision = !outdated
                && decidedStep == baseStep - 1
                && preparedStep == baseStep
                && preparedGeneration == plan.decidedIn();
        if (fromMembers && missedDecision && baseDecision != null) {
            // The missed frames carried the measurements of the step before, so this member cannot report that step.
            unrecorded.clear();
            apply(StableStep.unmeasured(baseDecision), buckets.bucketsWithStateAt(decidedStep));
            decidedGeneration = plan.decidedIn();
        } else if (!fromMembers || decidedStep != baseStep || outdated) {
            // Finished and pending loads of an earlier generation stay valid if the base is the same.
            if (decidedStep != baseStep || outdated || !base.equals(loadedFrom)) {
                buckets.invalidateAll();
                validation.reset();
            }
            loadedFrom = fromMembers ? null : base;
            decision = baseDecision;
            decidedGeneration = plan.decidedIn();
            unrecorded.clear();
        }
        decidedStep = baseStep;
        preparedStep = baseStep;
        enteredGeneration = plan.generation().number();
        appliedSteps = base.appliedSteps();
        if (baseDecision != null && baseStep > plan.recordedThrough() && unrecorded.last() < baseStep) {
            decision = baseDecision;
            decidedGeneration = plan.decidedIn();
            unrecorded.add(StableStep.unmeasured(baseDecision));
        }
    }

    void markPrepared(long step, long generation) {
        preparedStep = step;
        preparedGeneration = generation;
    }

    void markDecided(long step, long generation, Decision outcome) {
        decidedStep = step;
        decidedGeneration = generation;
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
