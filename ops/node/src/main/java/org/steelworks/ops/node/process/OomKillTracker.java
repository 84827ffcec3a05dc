package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.id.RunId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Counts the OOM kills of a slot's processes. Each kill pauses the run, so a worker that is killed repeatedly is
 * excluded from the run. Confined to the slot's thread.
 */
final class OomKillTracker {
    /** The first kill is tolerated, because another program may have caused it. */
    private static final int KILL_THRESHOLD = 2;
    /** A process that lived this long had enough memory, so the count restarts. */
    private static final long STABLE_UPTIME_MS = 600_000;

    private static final Path VMSTAT = Path.of("/proc/vmstat");
    private static final String OOM_KILL_PREFIX = "oom_kill ";

    private RunId run;
    private int killCount;

    /** Returns the kernel's count of OOM kills since boot, or 0 if it is unavailable. */
    static long kernelKillCount() {
        try {
            return Files.readAllLines(VMSTAT).stream()
                    .filter(line -> line.startsWith(OOM_KILL_PREFIX))
                    .mapToLong(line -> Long.parseLong(
                            line.substring(OOM_KILL_PREFIX.length()).strip()))
                    .findFirst()
                    .orElse(0);
        } catch (IOException e) {
            return 0;
        }
    }

    /**
     * Records an OOM kill.
     *
     * @param killedRun the process's run, or null
     * @return why the worker should not rejoin the run, or an empty reason if it may
     */
    Reason recordKill(RunId killedRun, long uptimeMs) {
        if (killedRun == null) {
            return Reason.NONE;
        }
        killCount = killedRun.equals(run) && uptimeMs < STABLE_UPTIME_MS ? killCount + 1 : 1;
        run = killedRun;
        return killCount < KILL_THRESHOLD ? Reason.NONE : ReasonCode.MEMORY_KILLS.of(killCount);
    }
}
