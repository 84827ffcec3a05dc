package org.steelworks.core.step;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.StableStep;

/** Steps that a member has decided and the coordinator has not recorded yet, in order. */
final class UnrecordedSteps {

    private final Deque<StableStep> steps = new ArrayDeque<>();

    void add(StableStep step) {
        steps.addLast(step);
    }

    void clear() {
        steps.clear();
    }

    boolean isFull() {
        return steps.size() >= StepMachine.MAX_UNRECORDED_STEPS;
    }

    /** Returns the newest unrecorded step, or -1. */
    long last() {
        return steps.isEmpty() ? -1 : steps.peekLast().step();
    }

    /** Drops the steps through {@code step}, which are now in the ledger and metrics. */
    void markRecorded(long step) {
        while (!steps.isEmpty() && steps.peekFirst().step() <= step) {
            steps.removeFirst();
        }
    }

    /**
     * Attaches measurements taken after the decision, if {@code step} is still the newest unrecorded step. Null values
     * are ignored.
     */
    void addMeasurements(long step, Digest128 weightsDigest, Double validationLoss) {
        if (last() == step && weightsDigest != null) {
            steps.addLast(steps.removeLast().withWeightsDigest(weightsDigest));
        }
        if (last() == step && validationLoss != null) {
            steps.addLast(steps.removeLast().withValidationLoss(validationLoss));
        }
    }

    /** Returns the newest step if it is {@code step}, or else an unmeasured step built from the decision. */
    StableStep lastOrUnmeasured(long step, Decision decision) {
        return last() == step ? steps.peekLast() : StableStep.unmeasured(decision);
    }

    List<StableStep> through(long step) {
        return steps.stream().filter(entry -> entry.step() <= step).toList();
    }

    List<Decision> decisions() {
        return steps.stream().map(StableStep::decision).toList();
    }
}
