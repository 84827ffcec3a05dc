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
    private static final int FAULT_THRESHOLD = 2;
    /**
     * Only faults within this interval of each other are counted together. Rarer faults cost less than losing the GPU.
     */
    private static final long FAULT_WINDOW_NS = Duration.ofHours(1).toNanos();

    private int errors;
    private long lastErrorNs;
    private Reason exclusionReason = Reason.NONE;

    private int oomCount;
    private long lastOomNs;
    private RunId oomRun;
    private Reason oomRefusal = Reason.NONE;

    /** The run in whose self-test the fused kernels crashed, or null. That crash does not count against the GPU. */
    private RunId fusedCrashRun;

    private Reason fusedCrash = Reason.NONE;

    /**
     * Records a process exit that was caused by a GPU fault.
     *
     * @param reason a description of the GPU and the fault
     * @param run the process's run, or null
     */
    void recordFault(DeviceFault fault, Reason reason, RunId run, long nowNs) {
        if (fault.blamesFusedKernels()) {
            fusedCrashRun = run;
            fusedCrash = reason;
        } else if (!fault.outOfMemory()) {
            errors = nowNs - lastErrorNs < FAULT_WINDOW_NS ? errors + 1 : 1;
            lastErrorNs = nowNs;
            exclusionReason = errors < FAULT_THRESHOLD ? Reason.NONE : ReasonCode.GPU_RETIRED.of(reason, errors);
        } else if (run != null) {
            oomCount = run.equals(oomRun) && nowNs - lastOomNs < FAULT_WINDOW_NS ? oomCount + 1 : 1;
            lastOomNs = nowNs;
            oomRun = run;
            oomRefusal = oomCount < FAULT_THRESHOLD ? Reason.NONE : ReasonCode.GPU_TOO_SMALL.of(reason, oomCount);
        }
    }

    /** Whether {@link #refusal} is about to refuse the run, because memory has run out too often. */
    boolean refusesForMemory(RunId run) {
        return run.equals(oomRun) && !oomRefusal.isEmpty();
    }

    /** Forgets that memory ran out, because other programs had it. */
    void forgetMemoryFaults() {
        oomCount = 0;
        oomRefusal = Reason.NONE;
    }

    /** Returns why the slot's process must take the stock kernels instead of choosing, or an empty reason. */
    Reason fallback(RunSetup setup) {
        return setup.run().equals(fusedCrashRun) && setup.train().kernels() == TrainSpec.Kernels.AUTO
                ? fusedCrash
                : Reason.NONE;
    }

    /** Returns why the slot's process may not join a run, or an empty reason if it may. */
    Reason refusal(RunSetup setup) {
        if (!exclusionReason.isEmpty() && setup.train().device() == TrainSpec.Device.CUDA) {
            return exclusionReason;
        }
        if (setup.run().equals(fusedCrashRun) && setup.kernels() == TrainSpec.Kernels.FUSED) {
            fusedCrashRun = null;
            return ReasonCode.FUSED_KERNELS_FAILED.of(fusedCrash);
        }
        if (!setup.run().equals(oomRun)) {
            return Reason.NONE;
        }
        // Refuse only once. The run remembers the refusal until it is resumed, and by then the memory may be free.
        Reason refusal = oomRefusal;
        oomRefusal = Reason.NONE;
        return refusal;
    }
}
