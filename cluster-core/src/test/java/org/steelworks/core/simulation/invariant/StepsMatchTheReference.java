package org.steelworks.core.simulation.invariant;

import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.simulation.SimJob;

/** Every recorded step equals that of a run without faults, bit for bit. */
final class StepsMatchTheReference implements Invariant {
    @Override
    public void onStep(SimJob job, StableStep step) {
        require(
                step.durationNs() == StableStep.UNKNOWN
                        || (step.durationNs() >= 0 && step.durationNs() <= job.world.now()),
                () -> "a step has an impossible duration");
        Decision decision = step.decision();
        Decision expected = job.reference.decision(decision.step());
        requireUnlessCorrupted(
                job,
                decision.equals(SimJob.lacksValidation(decision) ? expected.withValidationLoss(Double.NaN) : expected),
                () -> "step " + decision.step() + " was recorded as " + decision + " instead of " + expected);
    }

    @Override
    public void onLateValidation(SimJob job, long step, double loss, boolean queued) {
        requireUnlessCorrupted(
                job,
                Double.valueOf(loss).equals(job.reference.decision(step).validationLoss()),
                () -> "step " + step + " has another validation");
    }
}
