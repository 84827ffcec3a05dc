package org.steelworks.core.generation;

import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A worker's reply to Stop, with everything needed to plan the next generation. After replying, the worker decides no
 * more steps in the stopped generation or an older one.
 *
 * @param decided the last step with a {@link Decision}, whose optimizer update is applied or in progress; -1 if the
 *     worker has no state
 * @param appliedSteps AdamW's step count after {@code decided}
 * @param decidedIn the generation that decided that step; 0 if the worker loaded its starting state without a decision
 * @param prepared {@code decided + 1} if the worker has that step's reduced gradient for all its buckets and has sent
 *     its Prepared frame, otherwise {@code decided}
 * @param preparedIn the generation in which that frame was sent. The gradient is valid only for a decision of the same
 *     generation, since a faulty device may have been excluded afterwards
 * @param held the buckets whose master weights and optimizer moments are at step {@code decided}
 * @param weights the buckets whose compute weights are at step {@code decided}
 * @param enteredIn the newest generation whose starting state the worker adopted; all its state derives from that one
 * @param decision the outcome of step {@code decided}, or null if the worker loaded that state as its starting state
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

    /** Whether this worker has decided the same step with another gradient. */
    public boolean contradicts(Decision other) {
        return Stream.concat(Stream.ofNullable(decision), unrecorded.stream())
                .anyMatch(own ->
                        own.step() == other.step() && !Objects.equals(own.gradientDigest(), other.gradientDigest()));
    }

    /** The report of a worker without any state of the run. */
    public static StopReport empty() {
        return new StopReport(-1, 0, 0, -1, 0, new BitSet(), new BitSet(), 0, null, List.of());
    }
}
