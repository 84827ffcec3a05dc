package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.PublishEvent;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Adds workers on separate machines, and the answers with which tests lead a run through losses and restarts. */
abstract class RecoveryFixture extends CoordinatorFixture {
    static final Member A = new Member(new WorkerId("a", 0), 1);
    static final Member B = new Member(new WorkerId("b", 0), 1);
    static final Member C = new Member(new WorkerId("c", 0), 1);
    static final Member D = new Member(new WorkerId("d", 0), 1);
    static final long MILLISECOND = 1_000_000L;
    static final Reason KILLED = Reason.plain("killed");
    static final Reason UNREACHABLE = Reason.plain("unreachable");
    static final Reason DISK_FULL = Reason.plain("the disk is full");
    static final Reason INTERRUPTION = Reason.plain("the feed moved");
    static final Reason BASE_REASON = Reason.plain("the newest base");

    static PlanSettingsBuilder recipe() {
        return new PlanSettingsBuilder();
    }

    /** Returns the next process of the same worker. */
    static Member restarted(Member member) {
        return new Member(member.worker(), member.incarnation() + 1);
    }

    static List<StableStep> steps(long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(step -> StableStep.unmeasured(decision(step)))
                .toList();
    }

    /** Returns the report of a member that has some buckets, and no unacknowledged decision before {@code step}. */
    static StopReport holding(long step, long generation, int... buckets) {
        BitSet held = new BitSet();
        IntStream.of(buckets).forEach(held::set);
        return new StopReport(
                step,
                step,
                generation,
                step,
                generation,
                held,
                held,
                generation,
                decision(step),
                List.of(decision(step)));
    }

    /** Returns the report of a member that has loaded the only bucket, and has decided nothing since. */
    static StopReport loaded(long step, long generation) {
        BitSet held = new BitSet();
        held.set(0);
        return new StopReport(step, step, 0, step, 0, held, held, generation, null, List.of());
    }

    static PortCall event(Type type, long generation, long step, Reason reason) {
        return new PublishEvent(RunNotice.of(type, generation, "", step, reason));
    }

    static PortCall event(Type type, long generation, Member member, long step, Reason reason) {
        return new PublishEvent(RunNotice.of(type, generation, member.worker().toString(), step, reason));
    }

    /** Leads a new run of A and B into a phase. A run that is {@code WAITING} has only A. */
    void reach(Phase phase) {
        List<Runnable> transitions = List.of(
                () -> register(A),
                () -> register(B),
                () -> answerStop(StopReport.empty(), A, B),
                () -> findBase(Base.initial()),
                this::journalPlan,
                () -> reportReady(A, B),
                () -> {
                    reportStable(1, 99);
                    finishLastStep();
                },
                () -> store(100));
        transitions.subList(0, phase.ordinal() + 1).forEach(Runnable::run);
        assertThat(machine.phase()).isEqualTo(phase);
        effects.clear();
    }

    /** Starts a run whose first generation decides {@code step}. The ledger has the steps before it. */
    void trainTo(long step, Member... workers) {
        startRun(workers);
        reportStable(1, step - 1);
        machine.onRecorded(step - 1, nowNs);
        effects.clear();
    }

    /** Replaces the coordinator with one that has recovered the newest plan. */
    void restartCoordinator(PlanSettingsBuilder settings, long lastRecordedStep, long lastCheckpointStep) {
        machine = new CoordinatorMachine(settings.build(), effects, lastRecordedStep, lastCheckpointStep);
        machine.takeover().recover(effects.journaledPlan, false);
        effects.clear();
    }

    /** Registers workers that are in no generation. */
    void register(Member... workers) {
        List.of(workers).forEach(worker -> machine.onRegistered(worker, 0, nowNs));
    }

    /** Registers workers that are still in the newest generation. */
    void reattach(Member... workers) {
        List.of(workers).forEach(worker -> machine.onRegistered(worker, machine.generationNumber(), nowNs));
    }

    /** Ends the generation for a cause that concerns no member. */
    void interrupt() {
        machine.onFeedMoved(INTERRUPTION, nowNs);
    }

    void answerStop(StopReport report, Member... workers) {
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
        long generation = machine.generationNumber();
        List.of(workers).forEach(worker -> machine.changes().onStopReport(worker, generation, report, nowNs));
    }

    void findBase(Base base) {
        assertThat(machine.phase()).isEqualTo(Phase.FINDING_BASE);
        machine.changes().onBaseFound(base, BASE_REASON, nowNs);
    }

    /** Makes the newest plan durable. Its members send the heartbeats from then on. */
    void journalPlan() {
        assertThat(machine.phase()).isEqualTo(Phase.JOURNALING);
        members.clear();
        members.addAll(effects.journaledPlan.generation().members());
        machine.changes().onJournaled(effects.journaledPlan.generation().number(), nowNs);
    }

    void reportReady(Member... workers) {
        List.of(workers).forEach(worker -> send(worker, new StepNotice.Ready(machine.generationNumber())));
    }

    void enterPlannedGeneration() {
        journalPlan();
        reportReady(members.toArray(Member[]::new));
    }

    /** Reports stable steps, which the member does once it has decided the step after them. */
    void reportStable(long first, long last) {
        send(members.get(0), new StepNotice.Stable(machine.generationNumber(), last + 1, steps(first, last)));
    }

    void finishLastStep() {
        finishLastStep(StableStep.unmeasured(decision(machine.plan().lastStep())), ValidationLosses.NONE);
    }

    /** @param last null if the members have no decision left to report */
    void finishLastStep(StableStep last, ValidationLosses validation) {
        List.copyOf(members).forEach(member -> finish(member, last, validation));
    }

    void finish(Member member, StableStep last, ValidationLosses validation) {
        send(
                member,
                new StepNotice.Finished(
                        machine.generationNumber(), machine.plan().lastStep(), last, List.of(), List.of(), validation));
    }

    /** Reports that a step is in the ledger and in a published checkpoint. */
    void store(long step) {
        machine.onRecorded(step, nowNs);
        machine.onPublished(step, nowNs);
    }

    /** Reports a member's part of the checkpoint of a step. */
    WorkerProtocol.Saved reportPart(Member member, long step) {
        var part = new WorkerProtocol.Saved(
                new RunId("r"), member, machine.generationNumber(), step, step, "part", 1, List.of());
        machine.saves().onPart(part, nowNs);
        return part;
    }

    void send(Member member, StepNotice notice) {
        machine.onNotice(member, notice, nowNs);
    }

    void tickAfter(long ns) {
        nowNs += ns;
        machine.onTick(nowNs);
    }

    List<Reason> causes(Type type) {
        return effects.events(type).stream().map(RunNotice::cause).toList();
    }

    List<Member> plannedMembers() {
        return effects.journaledPlan.generation().members();
    }
}
