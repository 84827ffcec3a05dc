package org.steelworks.core.step;

import java.util.List;
import org.steelworks.core.generation.AuditAssignment;
import org.steelworks.core.generation.AuditDigests;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditResult;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.protocol.StepNotice;

/**
 * A member's part in audits. The digests travel in {@link Prepared}, so all members reach the same result and choose the
 * same next audit without the coordinator.
 */
final class MemberAudit {
    private static final long RESEND_NS = 500_000_000L;

    /** The usual step time is a moving average over about this many steps. */
    private static final int AVERAGED_STEPS = 8;

    private final MemberContext context;
    private final StepPort port;
    private List<List<Integer>> assignment = List.of();
    private AuditTask task = AuditTask.NONE;
    private AuditDigests digests;
    private StepNotice.Audited lastReport;
    private boolean waiting;
    private long sentNs;
    private long usualStepNs;

    MemberAudit(MemberContext context, StepPort port) {
        this.context = context;
        this.port = port;
    }

    void enterGeneration() {
        AuditPlan plan = context.plan().audit();
        lastReport = null;
        waiting = false;
        task = AuditTask.NONE;
        if (plan.mode() != AuditPlan.Mode.NONE) {
            assignment = AuditAssignment.of(
                    Machines.of(context.plan().generation().members()),
                    plan.mode().checkers());
            schedule(plan.firstStep());
        }
    }

    private void schedule(long step) {
        GenerationPlan plan = context.plan();
        long next = Math.min(step, plan.lastStep());
        // NaN fills the gradients of a skipped step, so equal digests would prove nothing.
        boolean postponed = next == plan.skipStep() && !plan.audit().mode().pausesTraining();
        task = new AuditTask(
                postponed ? next + 1 : next,
                assignment.get(context.index()).stream()
                        .map(plan.generation().ranges()::get)
                        .toList(),
                plan.audit().mode() == AuditPlan.Mode.VOTE ? 3 : 1);
    }

    /** Returns the work of the next audit. */
    AuditTask task() {
        return task;
    }

    void onComputed(AuditDigests computed) {
        digests = computed;
    }

    /** Returns this member's contribution to the current step's audit, or null if there is none. */
    Prepared.Audit contribution(long stepNs) {
        return isDue() ? new Prepared.Audit(digests, AuditPlan.autoSteps(stepNs, usualStepNs)) : null;
    }

    private boolean isDue() {
        return task.step() == context.current().step;
    }

    /**
     * Compares and reports an audited step, and returns whether it must stay undecided.
     *
     * @param finite whether the step's results are finite. A periodic audit leaves NaN and infinity to their own search
     */
    boolean blocksDecision(List<Prepared> prepared, boolean finite) {
        AuditPlan plan = context.plan().audit();
        if (!isDue() || (!finite && !plan.mode().pausesTraining())) {
            return false;
        }
        List<Prepared.Audit> audits = prepared.stream().map(Prepared::audit).toList();
        AuditResult result =
                AuditResult.of(audits.stream().map(Prepared.Audit::digests).toList(), assignment);
        long autoSteps =
                audits.stream().mapToLong(Prepared.Audit::autoSteps).max().orElseThrow();
        lastReport = new StepNotice.Audited(
                context.generation(), task.step(), result, AuditPlan.stepAfter(task.step(), plan.every(), autoSteps));
        waiting = plan.mode().pausesTraining() || !result.isClean();
        report();
        return waiting;
    }

    /** Called before the member advances to the next step. */
    void onDecided(long stepNs) {
        if (isDue()) {
            schedule(lastReport.nextStep());
        } else {
            usualStepNs = usualStepNs == 0 ? stepNs : usualStepNs + (stepNs - usualStepNs) / AVERAGED_STEPS;
        }
    }

    void onTick(long nowNs) {
        if (waiting && nowNs - sentNs >= RESEND_NS) {
            sentNs = nowNs;
            report();
        }
    }

    /** Sends the result of this generation's latest audit, which a restarted coordinator may have missed. */
    void report() {
        if (lastReport != null) {
            port.report(lastReport);
        }
    }
}
