package org.steelworks.core.run;

import org.steelworks.core.spec.TrainSpec.Kernels;

/**
 * Decides what a run with {@code train.kernels: auto} does with a worker's offer. A new run takes the fused kernels
 * unless their failures would leave it with too few workers. The order of the offers does not matter.
 */
final class KernelSetRule {
    /** What the coordinator does with an offer. */
    enum Decision {
        /** It compares the fingerprints, or takes this one if the run has none. */
        PROCEED,
        /** It ignores the offer, which the worker repeats, until the run has its kernels. */
        WAIT,
        /** It releases the worker, which chose other kernels than the run has. The next claim names the run's. */
        REOPEN
    }

    /**
     * The results of the claimed workers in the test of the fused kernels.
     *
     * @param needed the run's minimum of workers
     */
    record Tally(int passed, int failed, int pending, int needed) {}

    private KernelSetRule() {}

    /** Decides on an offer to a run that has no fingerprint yet. The first offer that proceeds gives it one. */
    static Decision first(boolean fellBack, Tally tally) {
        boolean enoughPassed = tally.passed >= tally.needed;
        if (!enoughPassed && tally.pending > 0) {
            return Decision.WAIT;
        }
        boolean takesStock = !enoughPassed && tally.failed > 0;
        return fellBack == takesStock ? Decision.PROCEED : Decision.WAIT;
    }

    /** Decides on any other offer. A worker without the run's fused kernels proceeds, and its fingerprint is refused. */
    static Decision later(Kernels run, Kernels offered) {
        return run == Kernels.STOCK && offered == Kernels.FUSED ? Decision.REOPEN : Decision.PROCEED;
    }
}
