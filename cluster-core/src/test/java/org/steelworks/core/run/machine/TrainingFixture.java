package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.RunNotice.Type;

/** A run on the workers {@code n/w0}, {@code n/w1} and so on, whose members keep their state between generations. */
abstract class TrainingFixture extends RecoveryFixture {
    /** Starts a run that has room for a third worker. */
    void start(int workers, PlanSettingsBuilder settings) {
        useSettings(settings.workers(workers, Math.max(3, workers)));
        startRun(IntStream.range(0, workers).mapToObj(slot -> member(slot, 1)).toArray(Member[]::new));
    }

    /** Decides a step, which makes the steps before it stable. */
    void decide(long step) {
        reportStable(machine.lastAcceptedStep() + 1, step - 1);
    }

    /** Sends a notice from every member, as they all reach the same result. */
    void reportFromAll(StepNotice notice) {
        members.forEach(member -> send(member, notice));
    }

    /** Answers Stop with the state of a step, and makes the next plan durable. */
    void journalPlanAt(long step) {
        reportAllStoppedAt(step, machine.generationNumber());
        journalPlan();
    }

    /** Forms the next generation from the state of a step, and returns its audits. */
    AuditPlan regroupAt(long step) {
        journalPlanAt(step);
        reportFromAll(new StepNotice.Ready(machine.generationNumber()));
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
        return machine.plan().audit();
    }

    void lose(int slot) {
        members.remove(member(slot, 1));
        machine.onExited(member(slot, 1), KILLED, nowNs);
    }

    /** Returns an event of the newest generation that concerns no single worker. */
    RunNotice notice(Type type, long step, Reason reason) {
        return RunNotice.of(type, machine.generationNumber(), "", step, reason);
    }
}
