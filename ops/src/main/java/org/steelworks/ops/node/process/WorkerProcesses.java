package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Tells workers from other processes of this machine. */
public final class WorkerProcesses {
    private static final String NODE_CLASS = "org.steelworks.ops.cli.SteelMain";

    private WorkerProcesses() {}

    /** Whether that process is a worker. */
    public static boolean isOne(ProcessHandle process) {
        return has(process, WorkerSettings.MAIN_CLASS);
    }

    /** Whether it is the worker of that name. */
    public static boolean is(ProcessHandle process, String worker) {
        return isOne(process) && has(process, "--worker", worker);
    }

    /** The node that started a worker; empty once that has ended, and the worker has another parent. */
    public static Optional<ProcessHandle> node(ProcessHandle worker) {
        return worker.parent().filter(parent -> has(parent, NODE_CLASS));
    }

    /** Java itself does not tell long command lines. */
    private static boolean has(ProcessHandle process, String... arguments) {
        try {
            byte[] line = Files.readAllBytes(Path.of("/proc", Long.toString(process.pid()), "cmdline"));
            return new String(line, StandardCharsets.UTF_8).contains("\0" + String.join("\0", arguments) + "\0");
        } catch (IOException gone) {
            return false;
        }
    }
}
