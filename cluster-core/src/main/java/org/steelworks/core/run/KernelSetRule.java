package org.steelworks.core.run;

import org.steelworks.core.spec.TrainSpec.Kernels;

/**
 * Decides what a run with {@code train.kernels: auto} does with a worker's offer. A new run takes the fused kernels if
 * any of its claimed workers passes their test, so the order of the offers does not matter.
 */
final class KernelSetRule {
    /** What the coordinator does with an offer. */
    enum Decision {
        /** It compares the fingerprints, or takes this one if the run has none. */
        PROCEED,
        /** It ignores the offer, which the worker repeats, because another worker may still pass the test. */
        WAIT,
        /** It releases the worker, which chose other kernels than the run has. The next claim names the run's. */
        REOPEN
    }

    private KernelSetRule() {}

    /**
     * @param run the run's kernels, or AUTO if they are not decided
     * @param offered the worker's kernels
     * @param fellBack whether the worker tried the fused kernels in vain
     * @param allFellBack whether that holds for all claimed workers
     */
    static Decision decide(Kernels run, Kernels offered, boolean fellBack, boolean allFellBack) {
        if (run == Kernels.AUTO) {
            return fellBack && !allFellBack ? Decision.WAIT : Decision.PROCEED;
        }
        return run == Kernels.STOCK && offered == Kernels.FUSED ? Decision.REOPEN : Decision.PROCEED;
    }
}
