package org.steelworks.core.run.machine;

import java.util.List;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;

/** Passes the steps that members report to the ledger, and tracks a validation that a stop has interrupted. */
final class StepRecorder {
    private final RunPlanSettings settings;
    private final CoordinatorPort port;
    private final RunHistory history;
    private final CheckpointScheduler saves;
    private final LastStepReports finalStepReports;
    /** The last recorded step if it lacks its validation, otherwise -1. */
    private long unvalidatedStep = -1;

    StepRecorder(
            RunPlanSettings settings,
            CoordinatorPort port,
            RunHistory history,
            CheckpointScheduler saves,
            LastStepReports finalStepReports) {
        this.settings = settings;
        this.port = port;
        this.history = history;
        this.saves = saves;
        this.finalStepReports = finalStepReports;
    }

    void record(List<StableStep> newSteps) {
        if (!newSteps.isEmpty()) {
            newSteps.forEach(step -> saves.onStepRecorded(step.step()));
            port.record(newSteps);
        }
    }

    /**
     * Records the decisions in stop reports. A worker that returns may have trained beyond a step whose validation a save has
     * skipped. No generation starts from that step again, so the worker's decision supplies the loss.
     */
    void recordReported(List<StopReport> reports, long baseStep) {
        if (unvalidatedStep < baseStep && !history.contains(unvalidatedStep + 1)) {
            reports.stream()
                    .flatMap(report -> report.unrecorded().stream())
                    .filter(decision -> decision.step() == unvalidatedStep)
                    .map(Decision::validationLoss)
                    .filter(loss -> loss != null && !loss.isNaN())
                    .findFirst()
                    .ifPresent(loss -> {
                        port.recordValidation(unvalidatedStep, loss);
                        unvalidatedStep = -1;
                    });
        }
        record(history.accept(reports, baseStep));
    }

    /** Records the plan's last step, which all members have finished. Returns false if its decision is lost. */
    boolean recordLast(GenerationPlan plan) {
        long step = plan.lastStep();
        StableStep decision = finalStepReports.decision(settings.bucketElements().length, settings.digestFold());
        Double validationLoss = finalStepReports.meanValidationLoss();
        if (decision != null) {
            List<StableStep> newSteps = history.accept(List.of(decision));
            if (!newSteps.isEmpty()
                    && plan.validation() == BaseValidation.SKIP
                    && validationLoss != null
                    && validationLoss.isNaN()) {
                unvalidatedStep = step;
            }
            record(newSteps);
        } else if (!history.contains(step)) {
            return false;
        } else if (history.confirm(step)) {
            port.confirm(step);
        }
        if (unvalidatedStep == step && plan.validation() != BaseValidation.SKIP) {
            unvalidatedStep = -1;
            if (validationLoss != null) {
                port.recordValidation(step, validationLoss);
            }
        }
        return true;
    }

    /** Whether all members have finished the plan's last step, and it is in the ledger and in a published checkpoint. */
    boolean isDurable(GenerationPlan plan) {
        return finalStepReports.isFinishedBy(plan.generation().members().size())
                && history.isRecorded(plan.lastStep())
                && history.lastCheckpointStep() >= plan.lastStep();
    }

    /** Marks {@code step} as recorded without its validation loss, or clears the mark if it is -1. */
    void markValidationMissing(long step) {
        unvalidatedStep = step;
    }

    boolean lacksValidation(long step) {
        return unvalidatedStep == step;
    }

    /**
     * Acknowledges that the ledger has all steps up to {@code step}, so that the plan's members can discard them. The
     * plan may be null.
     */
    void onRecorded(long step, GenerationPlan plan) {
        history.onRecorded(step);
        if (plan != null) {
            plan.generation()
                    .members()
                    .forEach(member -> port.acknowledge(member, Math.min(step, history.lastAcceptedStep())));
        }
    }
}
