package org.steelworks.core.run;

import java.util.List;
import java.util.Optional;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.CoordinatorMachine;
import org.steelworks.core.run.machine.RunNotice;

/** Tells the job scheduler about a run's members, limits and waits, whenever they change. */
final class RunReports {
    /** The delay before a lack of workers is reported, since forming a generation briefly passes through that state. */
    private static final long WAITING_REPORT_DELAY_NS = 2_000_000_000L;

    private final RunAssignment assignment;
    private final CoordinatorMachine machine;
    private final SlotTable slots;
    private final RunLife life;
    private final RunEnvironment environment;
    private final WorkerWaits workerWaits = new WorkerWaits();
    private RunUpdate.Limits limits = RunUpdate.Limits.NONE;
    private RunUpdate.Regrouped membership;
    private long membershipChanges;
    private DeviceKind kind = DeviceKind.ANY;
    private Reason waitReason = Reason.NONE;
    private long withoutWorkersSinceNs = -1;
    /** What the run's slots were waiting for at the last tick. */
    private Reason slotWaitReason = Reason.NONE;

    RunReports(
            RunAssignment assignment,
            CoordinatorMachine machine,
            SlotTable slots,
            RunLife life,
            RunEnvironment environment) {
        this.assignment = assignment;
        this.machine = machine;
        this.slots = slots;
        this.life = life;
        this.environment = environment;
    }

    RunStatus status() {
        GenerationPlan plan = machine.plan();
        return new RunStatus(
                assignment.setup().run(),
                machine.phase(),
                machine.generationNumber(),
                plan == null ? List.of() : plan.generation().members(),
                slots.heldCount(),
                Math.max(0, machine.lastAcceptedStep()),
                device(),
                !waitReason.isEmpty() ? waitReason.english() : plan == null ? "waiting for workers" : plan.reason());
    }

    private String device() {
        return assignment.setup().train().device().key();
    }

    /** Takes constant time if nothing has changed. */
    void afterInput() {
        reportWaiting();
        reportMembership();
    }

    /** Makes the reports that take time for each slot. */
    void onTick() {
        int required = machine.plan() == null
                ? Math.min(assignment.plan().minWorkers(), assignment.plan().leaves())
                : 1;
        if (machine.phase() == CoordinatorMachine.Phase.WAITING) {
            slotWaitReason = slots.waitReason(required);
        }
        RunUpdate.Limits current = new RunUpdate.Limits(
                Math.max(required, slots.usableCount()), machine.departures().canSave());
        if (!life.hasResult() && !current.equals(limits)) {
            limits = current;
            environment.report(current);
        }
    }

    void onAwaiting(WorkerProtocol.Awaiting report) {
        if (isTraining()) {
            workerWaits.onReport(report.member(), report.reason(), environment.nowNs());
        }
    }

    /** Returns a due event about the workers' waits for replies. Call it on each tick. */
    Optional<RunNotice> takeWaitEvent() {
        if (!isTraining()) {
            workerWaits.clear();
        }
        return workerWaits.onTick(environment.nowNs()).map(this::notice);
    }

    /** The heartbeats of a waiting worker say that it computes, so its wait replaces a report of long work. */
    RunNotice explainLongWork(RunNotice working) {
        return workerWaits.reason().isEmpty() ? working : notice(workerWaits.longest());
    }

    private RunNotice notice(WorkerWaits.Event event) {
        return RunNotice.of(event.type(), machine.generationNumber(), event.worker(), -1, event.reason());
    }

    private boolean isTraining() {
        return !life.hasResult()
                && (machine.phase() == CoordinatorMachine.Phase.RUNNING
                        || machine.phase() == CoordinatorMachine.Phase.FORMING);
    }

    void reportKind(DeviceKind current) {
        if (!current.equals(kind)) {
            kind = current;
            environment.report(new RunUpdate.KindFound(kind));
        }
    }

    void onRecorded(RunProgress progress) {
        environment.report(new RunUpdate.Progress(
                progress.step(),
                assignment.plan().lastStep(),
                progress.loss(),
                progress.tokensPerSecond(),
                progress.generation(),
                progress.workers(),
                progress.leading()));
    }

    private void reportMembership() {
        GenerationPlan plan = machine.plan();
        long generation = plan == null ? 0 : plan.generation().number();
        if (membership != null
                && membership.generation() == generation
                && membershipChanges == machine.membershipChanges()) {
            return;
        }
        membershipChanges = machine.membershipChanges();
        List<String> members = plan == null
                ? List.of()
                : plan.generation().members().stream()
                        .filter(machine::isRegistered)
                        .map(member -> member.worker().toString())
                        .toList();
        RunUpdate.Regrouped current = new RunUpdate.Regrouped(generation, members, device());
        if (!life.hasResult() && !current.equals(membership)) {
            membership = current;
            environment.report(current);
        }
    }

    private void reportWaiting() {
        long now = environment.nowNs();
        if (life.hasResult() || machine.phase() != CoordinatorMachine.Phase.WAITING) {
            withoutWorkersSinceNs = -1;
        } else if (withoutWorkersSinceNs < 0) {
            withoutWorkersSinceNs = now;
        }
        boolean lacksWorkers = withoutWorkersSinceNs >= 0 && now - withoutWorkersSinceNs >= WAITING_REPORT_DELAY_NS;
        Reason reason = machine.blockedReason();
        if (reason.isEmpty() && lacksWorkers) {
            reason = slotWaitReason;
        } else if (reason.isEmpty() && isTraining()) {
            reason = workerWaits.reason();
        }
        if (!reason.equals(waitReason)) {
            waitReason = reason;
            environment.report(new RunUpdate.Waiting(reason));
        }
    }
}
