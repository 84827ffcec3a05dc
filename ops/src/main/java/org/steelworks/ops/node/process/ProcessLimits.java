package org.steelworks.ops.node.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Checks the kernel's resource limits for this process, and gives advice if they are too low. Uses only JDK classes,
 * because others cannot be loaded once file descriptors run out.
 */
public final class ProcessLimits {
    /** The class path uses 200 file descriptors. Connections, logs and run files need more. */
    static final int LEAST_FILES = 512;

    /** A node with one worker uses 110 threads, and the user's other processes also count towards the limit. */
    static final int LEAST_THREADS = 256;

    private static final Path OWN = Path.of("/proc/self/limits");
    private static final String OPEN_FILES = "Max open files";
    private static final String THREADS = "Max processes";
    private static final String MORE_FILES = "run  ulimit -n 4096  first, or set LimitNOFILE=65536 in its service";
    private static final String MORE_THREADS =
            "run  ulimit -u 8192  first, or raise TasksMax of its service or pids.max of its container";

    private ProcessLimits() {}

    /**
     * Returns an error message with advice if the limit on file descriptors or threads is too low, and otherwise an
     * empty string.
     */
    public static String refusal() {
        try {
            return refusal(Files.readString(OWN), "root".equals(System.getProperty("user.name")));
        } catch (IOException e) {
            // Without /proc the limits are unknown, so assume that they suffice.
            return "";
        }
    }

    /**
     * Checks the text of {@code /proc/PID/limits}. The JVM has already raised its soft file limit to the hard limit.
     *
     * @param root whether the user is root, who is exempt from the thread limit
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

    /**
     * Returns advice for a failure caused by exhausted file descriptors, threads or processes, and otherwise an empty
     * string.
     */
    public static String advice(Throwable failure) {
        String advice = "";
        for (Throwable each = failure; each != null && advice.isEmpty(); each = each.getCause()) {
            advice = advice(String.valueOf(each.getMessage()));
        }
        return advice;
    }

    /** Returns the advice for an error message or log text, or an empty string. */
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
