package org.steelworks.core.run.machine;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;

/**
 * Builds a {@link GenerationPlan} without a coordinator. By default, generation 1 trains from the initial weights to step
 * 100. Each member has one leaf, and is the only holder of one bucket.
 */
final class GenerationPlanBuilder {
    private final List<Member> members;
    private List<LeafRange> ranges;
    private long number = 1;
    private Base base = Base.initial();
    private long decidedIn;
    private long lastStep = 100;
    private long savesSince;
    private long inspectStep;
    private AuditPlan audit = AuditPlan.NONE;

    GenerationPlanBuilder(List<Member> members) {
        this.members = members;
        this.ranges = IntStream.range(0, members.size())
                .mapToObj(leaf -> new LeafRange(leaf, leaf + 1))
                .toList();
    }

    /** Returns the first processes of workers with names such as {@code a/w0}. */
    static List<Member> members(String... workers) {
        return Stream.of(workers)
                .map(worker -> new Member(WorkerId.parse(worker), 1))
                .toList();
    }

    static Base inMemory(long step) {
        return new Base(step, step, Base.Source.MEMBERS, "");
    }

    GenerationPlanBuilder number(long value) {
        number = value;
        return this;
    }

    GenerationPlanBuilder ranges(List<LeafRange> value) {
        ranges = value;
        return this;
    }

    GenerationPlanBuilder base(Base value) {
        base = value;
        return this;
    }

    GenerationPlanBuilder decidedIn(long generation) {
        decidedIn = generation;
        return this;
    }

    GenerationPlanBuilder lastStep(long step) {
        lastStep = step;
        return this;
    }

    GenerationPlanBuilder savesSince(long generation) {
        savesSince = generation;
        return this;
    }

    GenerationPlanBuilder inspectStep(long step) {
        inspectStep = step;
        return this;
    }

    GenerationPlanBuilder audit(AuditPlan value) {
        audit = value;
        return this;
    }

    GenerationPlan build() {
        int[] sources = IntStream.range(0, members.size()).toArray();
        List<int[]> holders =
                IntStream.of(sources).mapToObj(member -> new int[] {member}).toList();
        return new GenerationPlan(
                new Generation(number, members, ranges, holders),
                base,
                null,
                decidedIn,
                sources,
                lastStep,
                false,
                -1,
                base.step(),
                null,
                savesSince,
                null,
                "",
                inspectStep,
                audit);
    }
}
