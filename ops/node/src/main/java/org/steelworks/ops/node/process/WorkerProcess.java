package org.steelworks.ops.node.process;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.ops.platform.machine.CudaDevices;

/**
 * A handle to one worker process of a slot. The process exits when its standard input is closed, or it can be killed.
 */
public final class WorkerProcess {
    private static final int TAIL_LINES = 5;
    private static final int SIGNAL_EXIT_BASE = 128;
    private static final int SIGKILL = 9;
    private static final int SIGTERM = 15;
    private static final int SIGINT = 2;

    private final ChildProcess process;
    private final WorkerCommand command;
    private final long logOffset;
    private final long incarnation;
    private final long startedNs;
    private final long oomKillsAtStart = OomKillTracker.kernelKillCount();

    private WorkerProcess(
            ChildProcess process, WorkerCommand command, long logOffset, long incarnation, long startedNs) {
        this.process = process;
        this.command = command;
        this.logOffset = logOffset;
        this.incarnation = incarnation;
        this.startedNs = startedNs;
    }

    static WorkerProcess start(
            WorkerSettings settings, WorkerId worker, long incarnation, int stream, String nodeActor, long nowNs)
            throws IOException {
        WorkerCommand command = WorkerCommand.of(settings, worker, incarnation, stream, nodeActor);
        long logOffset = command.prepareLog();
        return new WorkerProcess(command.start(), command, logOffset, incarnation, nowNs);
    }

    long pid() {
        return process.pid();
    }

    long incarnation() {
        return incarnation;
    }

    long uptimeMs(long nowNs) {
        return (nowNs - startedNs) / 1_000_000;
    }

    /** Completes with the exit code once the process has ended. */
    CompletionStage<Integer> onExit() {
        return process.onExit();
    }

    void kill() {
        process.kill();
    }

    /**
     * Describes why the process exited. Includes the tail of its log for an unexpected exit.
     *
     * @param killReason why its node killed it, or empty if it did not
     */
    Reason describe(int exitCode, Reason killReason) {
        if (!killReason.isEmpty()) {
            return killReason.is(ReasonCode.KILLED_ON_REQUEST)
                    ? killReason
                    : ReasonCode.PROCESS_REPLACED.of(killReason);
        }
        if (wasOomKilled(exitCode)) {
            return ReasonCode.PROCESS_OUT_OF_MEMORY.of();
        }
        if (exitCode == SIGNAL_EXIT_BASE + SIGKILL) {
            return ReasonCode.PROCESS_KILLED.of();
        }
        Optional<DeviceFault> fault = gpuFault(exitCode);
        if (fault.isPresent()) {
            String gpu = command.environment().getOrDefault(CudaDevices.VARIABLE, "0");
            return ReasonCode.GPU_ERROR.of(gpu, fault.get().text());
        }
        Reason exitReason = exitCode > SIGNAL_EXIT_BASE
                ? ReasonCode.PROCESS_SIGNALLED.of(exitCode - SIGNAL_EXIT_BASE)
                : ReasonCode.PROCESS_EXITED.of(exitCode);
        String logTail = LogTail.read(command.log(), logOffset, TAIL_LINES);
        if (logTail.isEmpty()) {
            return exitReason;
        }
        String advice = ProcessLimits.advice(logTail);
        return exitReason.and(Reason.plain(advice)).withDetail(ReasonCode.LOG_TAIL.of(command.log(), logTail));
    }

    /**
     * Whether the process was probably OOM-killed. The kernel's counter is machine-wide, so a kill by the node can look
     * the same.
     */
    boolean wasOomKilled(int exitCode) {
        return exitCode == SIGNAL_EXIT_BASE + SIGKILL && OomKillTracker.kernelKillCount() > oomKillsAtStart;
    }

    /** Returns the GPU error that ended the process, if that was the cause. */
    Optional<DeviceFault> gpuFault(int exitCode) {
        if (exitCode != EXIT_GPU_FAULT) {
            return Optional.empty();
        }
        String logTail = LogTail.read(command.log(), logOffset, TAIL_LINES);
        int at = logTail.lastIndexOf(GPU_FAULT_LOG_PREFIX);
        String text = at < 0
                ? "see " + command.log()
                : logTail.substring(at + GPU_FAULT_LOG_PREFIX.length()).split(" \\| ", 2)[0];
        return Optional.of(new DeviceFault(text));
    }

    /** Exit code of a process whose GPU failed or ran out of memory. */
    public static final int EXIT_GPU_FAULT = 76;

    /** The prefix of the log line in which a process reports its GPU error before exiting. */
    public static final String GPU_FAULT_LOG_PREFIX = "GPU fault: ";

    /** Exit code of a process that lost its node, for example because the media driver stalled. */
    public static final int EXIT_NODE_LOST = 75;

    /**
     * Exit code of a process that is replaced between runs, to load another build of libtorch or to release its GPU.
     * This is not a failure.
     */
    public static final int EXIT_RESTART = 77;

    /**
     * Whether the exit code indicates a crash of the process itself, rather than a kill, a GPU fault or a lost node.
     */
    static boolean isCrash(int exitCode) {
        return exitCode != EXIT_NODE_LOST
                && exitCode != EXIT_GPU_FAULT
                && exitCode != SIGNAL_EXIT_BASE + SIGKILL
                && exitCode != SIGNAL_EXIT_BASE + SIGTERM
                && exitCode != SIGNAL_EXIT_BASE + SIGINT;
    }

    /** Returns a description that depends only on the exit code, for detecting repeated failures. */
    static String failureSignature(int exitCode) {
        return "its process ended with code " + exitCode;
    }
}
