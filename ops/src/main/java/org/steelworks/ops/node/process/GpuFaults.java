package org.steelworks.ops.node.process;

import java.time.Duration;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.tensor.DeviceFault;

/**
 * Counts the exits of a slot's processes that were caused by its GPU. Each exit pauses the run, so a GPU that fails
 * repeatedly is excluded: from all GPU runs after errors, and from the affected run after running out of memory.
 * Confined to the slot's thread.
 */
final class GpuFaults {
    /** The first fault is tolerated, because a new process may clear it. */
    private static final int TIMES = 2;
    /**
     * Only faults within this interval of each other are counted together. Rarer faults cost less than losing the GPU.
     */
    private static final long APART_NS = Duration.ofHours(1).toNanos();

    private int errors;
    private long errorNs;
    private Reason retired = Reason.NONE;

    private int shortages;
    private long shortageNs;
    private RunId shortIn;
    private Reason tooSmall = Reason.NONE;

    /**
     * Records a process exit that was caused by a GPU fault.
     *
     * @param why a description of the GPU and the fault
     * @param run the process's run, or null
     */
    void ended(DeviceFault fault, Reason why, RunId run, long nowNs) {
        if (!fault.outOfMemory()) {
            errors = nowNs - errorNs < APART_NS ? errors + 1 : 1;
            errorNs = nowNs;
            retired = errors < TIMES ? Reason.NONE : ReasonCode.GPU_RETIRED.of(why, errors);
        } else if (run != null) {
            shortages = run.equals(shortIn) && nowNs - shortageNs < APART_NS ? shortages + 1 : 1;
            shortageNs = nowNs;
            shortIn = run;
            tooSmall = shortages < TIMES ? Reason.NONE : ReasonCode.GPU_TOO_SMALL.of(why, shortages);
        }
    }

    /** Returns why the slot's process may not join a run, or an empty reason if it may. */
    Reason refusal(RunSetup setup) {
        if (!retired.isEmpty() && setup.train().device() == TrainSpec.Device.CUDA) {
            return retired;
        }
        if (!setup.run().equals(shortIn)) {
            return Reason.NONE;
        }
        // Refuse only once. The run remembers the refusal until it is resumed, and by then the memory may be free.
        Reason refusal = tooSmall;
        tooSmall = Reason.NONE;
        return refusal;
    }
}
