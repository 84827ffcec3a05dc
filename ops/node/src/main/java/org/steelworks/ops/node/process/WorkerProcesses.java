package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Identifies the worker processes on this machine. */
public final class WorkerProcesses {
    private static final String NODE_CLASS = "org.steelworks.ops.cli.SteelMain";

    private WorkerProcesses() {}

    public static boolean isWorker(ProcessHandle process) {
        return hasArguments(process, WorkerSettings.MAIN_CLASS);
    }

    /** Whether the process is the worker with this id. */
    public static boolean isWorkerWithId(ProcessHandle process, String worker) {
        return isWorker(process) && hasArguments(process, "--worker", worker);
    }

    /**
     * Returns the node process that started a worker, or empty if the node has exited and the worker was reparented.
     */
    public static Optional<ProcessHandle> node(ProcessHandle worker) {
        return worker.parent().filter(parent -> hasArguments(parent, NODE_CLASS));
    }

    /** Reads the arguments from /proc, because Java's process API does not report long command lines. */
    private static boolean hasArguments(ProcessHandle process, String... arguments) {
        try {
            byte[] line = Files.readAllBytes(Path.of("/proc", Long.toString(process.pid()), "cmdline"));
            return new String(line, StandardCharsets.UTF_8).contains("\0" + String.join("\0", arguments) + "\0");
        } catch (IOException gone) {
            return false;
        }
    }
}
