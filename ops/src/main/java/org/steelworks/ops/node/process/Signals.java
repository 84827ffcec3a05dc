package org.steelworks.ops.node.process;

import java.io.IOException;
import java.util.List;
import org.steelworks.core.io.ChildProcess;

/** Signals to processes of this machine. */
public final class Signals {
    private Signals() {}

    /** Sends one to each, in their order. */
    public static void send(String signal, List<ProcessHandle> processes) throws IOException {
        for (ProcessHandle process : processes) {
            // the id of one that has ended may be another's by now
            if (process.isAlive()) {
                send(signal, process.pid());
            }
        }
    }

    /** Sends one; a process that has ended is no error. */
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
