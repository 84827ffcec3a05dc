package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.steelworks.core.bucket.UpdateUnits;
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
        final List<String> calls = new ArrayList<>();
        GenerationPlan journaledPlan;
        DataPlace dataChangePoint;
        final List<RunNotice> events = new ArrayList<>();
        AuditRecord audits = AuditRecord.EMPTY;
        boolean local;

        @Override
        public void stop(Member member, long number) {
            calls.add("stop " + member.worker().slot());
        }

        @Override
        public void sendPlan(Member member, GenerationPlan plan) {}

        @Override
        public void acknowledge(Member member, long step) {}

        @Override
        public void release(Member member, String reason) {
            calls.add("release " + member.worker().slot());
        }

        @Override
        public void expel(Member member, Reason reason) {
            calls.add("expel " + member.worker().slot());
        }

        @Override
        public void excludeFaulty(Member member, Reason reason) {
            calls.add("exclude " + member.worker().slot());
        }

        @Override
        public void expelIfSilent(Member member, Reason reason) {
            calls.add("expel if silent " + member.worker().slot());
        }

        @Override
        public void journal(GenerationPlan plan) {
            journaledPlan = plan;
        }

        @Override
        public void persistDataChangePoint(DataPlace changePoint) {
            dataChangePoint = changePoint;
        }

        @Override
        public void storeAudits(AuditRecord record) {
            audits = record;
        }

        @Override
        public void findBase() {
            calls.add("find base");
        }

        @Override
        public void record(List<StableStep> steps) {}

        @Override
        public void publishEvent(RunNotice notice) {
            events.add(notice);
        }

        @Override
        public void save(Member member, long generation, long step) {
            calls.add("save " + step);
        }

        @Override
        public boolean isLocal(Member member) {
            return local;
        }

        @Override
        public void onFinding(WorkerId worker, Reason reason) {}

        @Override
        public void onCleanAudit(long step) {}

        @Override
        public void confirm(long step) {}

        @Override
        public void recordValidation(long step, double loss) {
            calls.add("validation of " + step + ": " + loss);
        }

        @Override
        public void part(WorkerProtocol.PartReport part, boolean timed) {
            calls.add("part of " + part.step() + (timed ? ", timed" : ""));
        }

        @Override
        public void abandonSave(long step) {}

        @Override
        public void ended(long step, boolean completed) {
            calls.add("ended at " + step);
        }

        @Override
        public void failed(Reason reason) {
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
        return new RunPlanSettings(
                LEAVES,
                bucketElements,
                UpdateUnits.single(bucketElements.length),
                workers,
                workers,
                2,
                100,
                10,
                false,
                step -> false,
                3600 * SECOND,
                parts -> new Digest128(1, 1),
                audits);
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
        return effects.events.stream()
                .filter(event -> event.type() == type)
                .map(RunNotice::reason)
                .toList();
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
