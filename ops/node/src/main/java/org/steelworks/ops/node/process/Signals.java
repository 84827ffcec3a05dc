package org.steelworks.ops.node.process;

import java.io.IOException;
import java.util.List;
import org.steelworks.core.io.ChildProcess;

/** Sends POSIX signals to local processes. */
public final class Signals {
    private Signals() {}

    /** Sends a signal to each process, in list order. */
    public static void send(String signal, List<ProcessHandle> processes) throws IOException {
        for (ProcessHandle process : processes) {
            // The pid of an exited process may have been reused.
            if (process.isAlive()) {
                send(signal, process.pid());
            }
        }
    }

    /** Sends a signal. Does nothing if the process has exited. */
    public static void send(String signal, long pid) throws IOException {
        if (ProcessHandle.of(pid).isEmpty()) {
            return;
        }
        ChildProcess kill = ChildProcess.start(
                new ProcessBuilder("kill", "-" + signal, Long.toString(pid)).redirectErrorStream(true));
        if (kill.waitFor() != 0 && ProcessHandle.of(pid).isPresent()) {
            throw new IOException("process " + pid + " cannot be sent the signal " + signal
                    + ": it belongs to another user; run this as that user or as root");
        }
    }
}
