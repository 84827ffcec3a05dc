package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Collects the attempts at a step that produced NaN or infinity, for {@link NonFiniteRule}. */
final class NonFiniteAttempts {
    /** Bounds the list while workers keep joining and leaving. */
    private static final int MAX_KEPT = 16;

    private final List<NonFiniteRule.Attempt> attempts = new ArrayList<>();
    private long step;
    private long retries;
    private Reason description = Reason.NONE;

    NonFiniteRule.Diagnosis recordAttempt(GenerationPlan plan, StepNotice.NonFinite notice) {
        if (notice.step() != step) {
            reset();
            step = notice.step();
            description = ReasonCode.NON_FINITE.of(step, notice.what());
        }
        Generation generation = plan.generation();
        List<NonFiniteRule.Result> results = IntStream.range(
                        0, generation.members().size())
                .mapToObj(member -> new NonFiniteRule.Result(
                        generation.members().get(member).worker(),
                        generation.ranges().get(member),
                        !notice.members().contains(member)))
                .toList();
        if (attempts.size() == MAX_KEPT) {
            attempts.remove(0);
        }
        attempts.add(new NonFiniteRule.Attempt(results, plan.inspectStep() == step, notice.digest()));
        retries++;
        return NonFiniteRule.decide(attempts);
    }

    /** Describes the first attempt, because later ones report a non-finite gradient as a NaN loss. */
    Reason description() {
        return description;
    }

    /** Returns the step that a generation from {@code baseStep} must inspect, or 0. */
    long stepToInspect(long baseStep) {
        return step > baseStep ? step : 0;
    }

    /** Returns the rotation of the next attempt's ranges. They move by a whole machine, whose workers share weights. */
    int rotation(Machines machines) {
        int stride = machines.count() == 1
                ? 1
                : IntStream.range(0, machines.count())
                        .map(machine -> machines.members(machine).length)
                        .max()
                        .orElseThrow();
        return (int) (retries * stride % machines.memberCount());
    }

    /** Forgets the attempts, because the cause was found or steps use different samples from now on. */
    void reset() {
        step = 0;
        retries = 0;
        attempts.clear();
    }
}
