package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What the kernel lets a process have, and what to do where that is not enough. Uses classes of the JDK alone: without file
 * descriptors no others can be loaded.
 */
public final class ProcessLimits {
    /** The class path takes 200 of them; connections, logs and the files of runs come on top. */
    static final int LEAST_FILES = 512;

    /** A node with one worker takes 110, and the user's other processes count as well. */
    static final int LEAST_THREADS = 256;

    private static final Path OWN = Path.of("/proc/self/limits");
    private static final String OPEN_FILES = "Max open files";
    private static final String THREADS = "Max processes";
    private static final String MORE_FILES = "run  ulimit -n 4096  first, or set LimitNOFILE=65536 in its service";
    private static final String MORE_THREADS =
            "run  ulimit -u 8192  first, or raise TasksMax of its service or pids.max of its container";

    private ProcessLimits() {}

    /** Why this process would fail for want of file descriptors or threads, with what to do; empty where it has enough. */
    public static String refusal() {
        try {
            return refusal(Files.readString(OWN), "root".equals(System.getProperty("user.name")));
        } catch (IOException e) {
            // no Linux, or no /proc: nothing is known against it
            return "";
        }
    }

    /**
     * The same of the text of {@code /proc/PID/limits}; Java has raised its soft limit of files to the hard one.
     *
     * @param root whose threads the kernel does not count
     */
    static String refusal(String limits, boolean root) {
        long files = soft(limits, OPEN_FILES);
        if (files < LEAST_FILES) {
            return "a process may have only " + files + " files open here, and needs " + LEAST_FILES + ": "
                    + MORE_FILES;
        }
        long threads = soft(limits, THREADS);
        if (threads < LEAST_THREADS && !root) {
            return "this user may have only " + threads + " threads here, and needs " + LEAST_THREADS + ": "
                    + MORE_THREADS;
        }
        return "";
    }

    private static long soft(String limits, String what) {
        for (String line : limits.split("\n")) {
            if (line.startsWith(what)) {
                String soft = line.substring(what.length()).strip().split("\\s+")[0];
                return soft.chars().allMatch(Character::isDigit) ? Long.parseLong(soft) : Long.MAX_VALUE;
            }
        }
        return Long.MAX_VALUE;
    }

    /** What to do against a failure for want of file descriptors, threads or processes; empty where it is another one. */
    public static String advice(Throwable failure) {
        String advice = "";
        for (Throwable each = failure; each != null && advice.isEmpty(); each = each.getCause()) {
            advice = advice(String.valueOf(each.getMessage()));
        }
        return advice;
    }

    /** The same of what was said of it. */
    static String advice(String said) {
        if (said.contains("Too many open files")) {
            return "no file descriptors are left: " + MORE_FILES;
        }
        if (said.contains("unable to create native thread")
                || said.contains("Failed to start the native thread")
                || said.contains("error=11,")) {
            return "no more threads may be started: " + MORE_THREADS;
        }
        return "";
    }
}
