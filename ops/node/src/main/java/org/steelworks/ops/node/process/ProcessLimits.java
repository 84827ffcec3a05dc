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
    static final int MIN_FILES = 512;

    /** A node with one worker uses 110 threads, and the user's other processes also count towards the limit. */
    static final int MIN_THREADS = 256;

    private static final Path SELF_LIMITS = Path.of("/proc/self/limits");
    private static final String OPEN_FILES = "Max open files";
    private static final String THREADS = "Max processes";
    private static final String FILES_ADVICE = "run  ulimit -n 4096  first, or set LimitNOFILE=65536 in its service";
    private static final String THREADS_ADVICE =
            "run  ulimit -u 8192  first, or raise TasksMax of its service or pids.max of its container";

    private ProcessLimits() {}

    /**
     * Returns an error message with advice if the limit on file descriptors or threads is too low, and otherwise an
     * empty string.
     */
    public static String refusal() {
        try {
            return refusal(Files.readString(SELF_LIMITS), "root".equals(System.getProperty("user.name")));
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
        long files = softLimit(limits, OPEN_FILES);
        if (files < MIN_FILES) {
            return "a process may have only " + files + " files open here, and needs " + MIN_FILES + ": "
                    + FILES_ADVICE;
        }
        long threads = softLimit(limits, THREADS);
        if (threads < MIN_THREADS && !root) {
            return "this user may have only " + threads + " threads here, and needs " + MIN_THREADS + ": "
                    + THREADS_ADVICE;
        }
        return "";
    }

    private static long softLimit(String limits, String limitName) {
        for (String line : limits.split("\n")) {
            if (line.startsWith(limitName)) {
                String softLimit = line.substring(limitName.length()).strip().split("\\s+")[0];
                return softLimit.chars().allMatch(Character::isDigit) ? Long.parseLong(softLimit) : Long.MAX_VALUE;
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
        for (Throwable cause = failure; cause != null && advice.isEmpty(); cause = cause.getCause()) {
            advice = advice(String.valueOf(cause.getMessage()));
        }
        return advice;
    }

    /** Returns the advice for an error message or log text, or an empty string. */
    static String advice(String message) {
        if (message.contains("Too many open files")) {
            return "no file descriptors are left: " + FILES_ADVICE;
        }
        if (message.contains("unable to create native thread")
                || message.contains("Failed to start the native thread")
                || message.contains("error=11,")) {
            return "no more threads may be started: " + THREADS_ADVICE;
        }
        return "";
    }
}
