package org.steelworks.ops.run.plan;

import org.steelworks.core.aeron.SharedSpaceRule;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.gpu.plan.OverlapRule;
import org.steelworks.gpu.plan.PassShape;

/**
 * The host memory of a machine's workers together. What they share counts once. Pure.
 *
 * @param workers the run's workers
 * @param workersOnMachine those of this machine
 */
public record MachineMemory(RunSpec.Training run, MemoryPlan worker, int workers, int workersOnMachine) {

    /** @param freeSharedBytes the room for shared memory. Without enough, workers copy their gradients to each other */
    public long bytes(long freeSharedBytes) {
        // What arrives from other machines is in the receiver's own memory.
        boolean shares = workersOnMachine > 1 && requiredSharedBytes() <= freeSharedBytes;
        long sharedGradients = shares ? worker.receivedGradients() * (workersOnMachine - 1) / (workers - 1) : 0;
        return worker.shared() + workersOnMachine * (worker.total() - worker.shared() - sharedGradients);
    }

    /** The part that is in shared memory: the frozen weights, gradients and new weights of several workers. */
    public long sharedBytes() {
        return workersOnMachine == 1
                ? 0
                : worker.shared() + workersOnMachine * worker.gradients() + sharedWeightBytes();
    }

    /** The size that the folder of shared memory needs, with the room that each allocation leaves. */
    public long requiredSharedBytes() {
        long largestVector = ParameterTable.of(run.model().spec()).maxVectorLength() * Float.BYTES;
        return workersOnMachine == 1
                ? 0
                : SharedSpaceRule.requiredBytes(sharedBytes(), Math.max(sharedWeightBytes(), largestVector));
    }

    private long sharedWeightBytes() {
        return OverlapRule.sharesWeights(run.train(), workersOnMachine)
                ? PassShape.computeWeightBytes(
                        ParameterTable.of(run.model().spec()), run.train().precision())
                : 0;
    }
}
