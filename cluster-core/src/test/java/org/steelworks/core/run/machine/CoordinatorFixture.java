package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;

/** A coordinator whose effects are recorded, and the answers with which tests lead it through its phases. */
abstract class CoordinatorFixture {
    static final long SECOND = 1_000_000_000L;
    static final int LEAVES = 4;

    /** Records the machine's effects. The tests supply the responses that a real coordinator would send. */
    static final class Effects implements CoordinatorPort {
        /** Every call, in order. */
        final List<PortCall> log = new ArrayList<>();
        /** A short description of some of the calls, in order. */
        final List<String> calls = new ArrayList<>();

        GenerationPlan journaledPlan;
        DataPlace dataChangePoint;
        final List<RunNotice> events = new ArrayList<>();
        AuditRecord audits = AuditRecord.EMPTY;
        boolean local;

        /** Returns the calls of one type, in order. */
        <T extends PortCall> List<T> all(Class<T> type) {
            return log.stream().filter(type::isInstance).map(type::cast).toList();
        }

        /** Returns the events of one type, in order. */
        List<RunNotice> events(RunNotice.Type type) {
            return events.stream().filter(event -> event.type() == type).toList();
        }

        /** Forgets the calls and events so far. The newest plan, data change point and audit record stay. */
        void clear() {
            log.clear();
            calls.clear();
            events.clear();
        }

        @Override
        public void stop(Member member, long number) {
            log.add(new PortCall.Stop(member, number));
            calls.add("stop " + member.worker().slot());
        }

        @Override
        public void sendPlan(Member member, GenerationPlan plan) {
            log.add(new PortCall.SendPlan(member, plan));
        }

        @Override
        public void acknowledge(Member member, long step) {
            log.add(new PortCall.Acknowledge(member, step));
        }

        @Override
        public void release(Member member, String reason) {
            log.add(new PortCall.Release(member, reason));
            calls.add("release " + member.worker().slot());
        }

        @Override
        public void expel(Member member, Reason reason) {
            log.add(new PortCall.Expel(member, reason));
            calls.add("expel " + member.worker().slot());
        }

        @Override
        public void excludeFaulty(Member member, Reason reason) {
            log.add(new PortCall.ExcludeFaulty(member, reason));
            calls.add("exclude " + member.worker().slot());
        }

        @Override
        public void expelIfSilent(Member member, Reason reason) {
            log.add(new PortCall.ExpelIfSilent(member, reason));
            calls.add("expel if silent " + member.worker().slot());
        }

        @Override
        public void journal(GenerationPlan plan) {
            log.add(new PortCall.Journal(plan));
            journaledPlan = plan;
        }

        @Override
        public void persistDataChangePoint(DataPlace changePoint) {
            log.add(new PortCall.PersistDataChangePoint(changePoint));
            dataChangePoint = changePoint;
        }

        @Override
        public void storeAudits(AuditRecord record) {
            log.add(new PortCall.StoreAudits(record));
            audits = record;
        }

        @Override
        public void findBase() {
            log.add(new PortCall.FindBase());
            calls.add("find base");
        }

        @Override
        public void record(List<StableStep> steps) {
            log.add(new PortCall.RecordSteps(List.copyOf(steps)));
        }

        @Override
        public void publishEvent(RunNotice notice) {
            log.add(new PortCall.PublishEvent(notice));
            events.add(notice);
        }

        @Override
        public void save(Member member, long generation, long step) {
            log.add(new PortCall.Save(member, generation, step));
            calls.add("save " + step);
        }

        @Override
        public boolean isLocal(Member member) {
            return local;
        }

        @Override
        public void onFinding(WorkerId worker, Reason reason) {
            log.add(new PortCall.OnFinding(worker, reason));
        }

        @Override
        public void onCleanAudit(long step) {
            log.add(new PortCall.OnCleanAudit(step));
        }

        @Override
        public void confirm(long step) {
            log.add(new PortCall.Confirm(step));
        }

        @Override
        public void recordValidation(long step, double loss) {
            log.add(new PortCall.RecordValidation(step, loss));
            calls.add("validation of " + step + ": " + loss);
        }

        @Override
        public void part(WorkerProtocol.PartReport part, boolean timed) {
            log.add(new PortCall.Part(part, timed));
            calls.add("part of " + part.step() + (timed ? ", timed" : ""));
        }

        @Override
        public void abandonSave(long step) {
            log.add(new PortCall.AbandonSave(step));
        }

        @Override
        public void ended(long step, boolean completed) {
            log.add(new PortCall.Ended(step, completed));
            calls.add("ended at " + step);
        }

        @Override
        public void failed(Reason reason) {
            log.add(new PortCall.Failed(reason));
            calls.add("failed: " + reason);
        }
    }

    final Effects effects = new Effects();
    final List<Member> members = new ArrayList<>();
    CoordinatorMachine machine = new CoordinatorMachine(settings(2), effects, 0, 0);
    long nowNs;

    static RunPlanSettings settings(int workers) {
        return settings(workers, new int[] {10});
    }

    static RunPlanSettings settings(int workers, int[] bucketElements) {
        return settings(workers, bucketElements, AuditSettings.OFF);
    }

    static RunPlanSettings settings(int workers, int[] bucketElements, AuditSettings audits) {
        return new PlanSettingsBuilder()
                .workers(workers)
                .buckets(bucketElements)
                .audits(audits)
                .build();
    }

    /** Replaces the machine with one that has these settings, an empty ledger and no checkpoint. */
    void useSettings(PlanSettingsBuilder settings) {
        machine = new CoordinatorMachine(settings.build(), effects, 0, 0);
    }

    Member member(int slot, long incarnation) {
        return new Member(new WorkerId("n", slot), incarnation);
    }

    /** Registers the workers, forms a generation from the initial weights and reports all members ready. */
    void startRun(Member... workers) {
        members.clear();
        members.addAll(List.of(workers));
        members.forEach(member -> machine.onRegistered(member, 0, nowNs));
        formGeneration();
    }

    void plan() {
        members.forEach(member ->
                machine.changes().onStopReport(member, machine.generationNumber(), StopReport.empty(), nowNs));
        machine.changes().onBaseFound(Base.initial(), Reason.plain("the beginning"), nowNs);
        machine.changes().onJournaled(effects.journaledPlan.generation().number(), nowNs);
    }

    Progress idle(Member member) {
        return Progress.NONE;
    }

    Progress busy(Activity activity) {
        return new Progress(activity, nowNs, nowNs, 0);
    }

    /**
     * Advances time until the phase changes, by at most {@code seconds}.
     *
     * @param heartbeats returns the progress in a member's heartbeat, or null to send none
     * @return the elapsed seconds
     */
    double advanceTime(double seconds, Function<Member, Progress> heartbeats) {
        Phase phase = machine.phase();
        long fromNs = nowNs;
        machine.onTick(nowNs);
        while (machine.phase() == phase && nowNs - fromNs < seconds * SECOND) {
            nowNs += SECOND / 4;
            for (Member member : members) {
                Progress progress = heartbeats.apply(member);
                if (progress != null) {
                    machine.onNotice(
                            member,
                            new StepNotice.Heartbeat(machine.generationNumber(), progress, -1, List.of()),
                            nowNs);
                }
            }
            machine.onTick(nowNs);
        }
        return (nowNs - fromNs) / 1e9;
    }

    void reportDecidedStep(long step) {
        machine.onNotice(members.get(0), new StepNotice.Stable(machine.generationNumber(), step, List.of()), nowNs);
    }

    List<String> eventReasons(RunNotice.Type type) {
        return effects.events(type).stream().map(RunNotice::reason).toList();
    }

    void formGeneration() {
        plan();
        members.forEach(member -> machine.onNotice(member, new StepNotice.Ready(machine.generationNumber()), nowNs));
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    /** Returns the report of a member that holds the full state of a step and has received no acknowledgements. */
    static StopReport stopReportAt(long step, long enteredGeneration) {
        return stopReportAt(step, enteredGeneration, 1);
    }

    /**
     * Returns the report of a member that holds the full state of a step.
     *
     * @param firstUnacknowledgedStep the first step that has not been acknowledged to the member
     */
    static StopReport stopReportAt(long step, long enteredGeneration, long firstUnacknowledgedStep) {
        BitSet allBuckets = new BitSet();
        allBuckets.set(0);
        List<Decision> unacknowledged = LongStream.rangeClosed(firstUnacknowledgedStep, step)
                .mapToObj(CoordinatorFixture::decision)
                .toList();
        return new StopReport(
                step,
                step,
                enteredGeneration,
                step,
                enteredGeneration,
                allBuckets,
                allBuckets,
                enteredGeneration,
                decision(step),
                unacknowledged);
    }

    static Decision decision(long step) {
        return new Decision(step, true, step, 1, 1, 1, 1, new Digest128(1, 1), null, null, null, List.of());
    }

    void reportAllStoppedAt(long step, long enteredGeneration) {
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
        members.forEach(member -> machine.changes()
                .onStopReport(member, machine.generationNumber(), stopReportAt(step, enteredGeneration), nowNs));
    }
}
