package org.steelworks.core.generation;

import java.util.BitSet;
import java.util.List;

/**
 * A worker's reply to Stop, with everything needed to plan the next generation. After replying, the worker decides no
 * more steps in the stopped generation or an older one.
 *
 * @param decided the last decided step, whose update is applied or in progress; -1 if the worker has no state
 * @param appliedSteps AdamW's step count after {@code decided}
 * @param decidedIn the generation that decided that step; 0 if the state came from a base without a decision
 * @param prepared {@code decided + 1} if the worker has that step's reduced gradient for all its buckets and has sent
 *     Prepared, otherwise {@code decided}
 * @param preparedIn the generation of that Prepared. The gradient is valid only for a decision of the same generation,
 *     since a faulty device may have been excluded afterwards
 * @param held the buckets whose master state is at {@code decided}
 * @param weights the buckets whose compute weights are at {@code decided}
 * @param enteredIn the newest generation whose base the worker adopted, to which all its state belongs
 * @param decision the decision of {@code decided}, or null if the state came from a base
 * @param unrecorded the decisions not yet acknowledged as recorded, in order
 */
public record StopReport(
        long decided,
        long appliedSteps,
        long decidedIn,
        long prepared,
        long preparedIn,
        BitSet held,
        BitSet weights,
        long enteredIn,
        Decision decision,
        List<Decision> unrecorded) {
    public StopReport {
        unrecorded = List.copyOf(unrecorded);
    }

    /** The report of a worker without any state of the run. */
    public static StopReport empty() {
        return new StopReport(-1, 0, 0, -1, 0, new BitSet(), new BitSet(), 0, null, List.of());
    }
}
