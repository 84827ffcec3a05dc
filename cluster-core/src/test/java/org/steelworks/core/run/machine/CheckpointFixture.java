package org.steelworks.core.run.machine;

import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.CheckpointScheduler.SavePlan;
import org.steelworks.core.run.machine.RunNotice.Type;

/**
 * A {@link CheckpointScheduler} whose effects are recorded. The run has 100 steps, and saves every tenth step and every
 * minute. Each member writes one bucket.
 */
abstract class CheckpointFixture {
    static final long SECOND = CoordinatorFixture.SECOND;
    static final Member A = new Member(new WorkerId("a", 0), 1);
    static final Member B = new Member(new WorkerId("b", 0), 1);
    static final Reason FULL = Reason.plain("No space left on device");

    final CoordinatorFixture.Effects effects = new CoordinatorFixture.Effects();
    final RunHistory history = new RunHistory(0, 0);
    final CheckpointScheduler saves = new CheckpointScheduler(
            new PlanSettingsBuilder()
                    .snapshotDue(step -> step % 10 == 0)
                    .saveEveryNs(60 * SECOND)
                    .build(),
            effects,
            history);
    List<Member> members = List.of(A, B);
    /** For each member, the bucket that it has when the next generation starts. */
    List<Integer> heldBuckets = List.of(0, 1);

    long lastStep = 100;
    long generation;
    long nowNs;

    static WorkerProtocol.PartReport part(Member member, long generation, long step) {
        return new WorkerProtocol.Saved(new RunId("run"), member, generation, step, step, "part", 1, List.of());
    }

    /** Plans and begins the next generation. */
    SavePlan begin(Base base) {
        GenerationPlanBuilder plan = new GenerationPlanBuilder(members)
                .number(++generation)
                .base(base)
                .lastStep(lastStep);
        List<BitSet> held = heldBuckets.stream()
                .map(bucket -> BitSet.valueOf(new long[] {1L << bucket}))
                .toList();
        SavePlan savePlan = saves.plan(plan.build().generation(), base, held, lastStep);
        saves.onGeneration(plan.savesSince(savePlan.oldestValidGeneration()).build());
        return savePlan;
    }

    SavePlan regroupAt(long step) {
        return begin(GenerationPlanBuilder.inMemory(step));
    }

    void write(long step, Member... writers) {
        Stream.of(writers).forEach(writer -> saves.onPart(part(writer, generation, step), nowNs));
    }

    /** Returns the steps of the parts that storage has received. */
    List<Long> forwardedSteps() {
        return effects.all(PortCall.Part.class).stream()
                .map(part -> part.report().step())
                .toList();
    }

    PortCall failureEvent(long step, Reason reason) {
        return new PortCall.PublishEvent(RunNotice.of(Type.CHECKPOINT_FAILED, generation, "", step, reason));
    }
}
