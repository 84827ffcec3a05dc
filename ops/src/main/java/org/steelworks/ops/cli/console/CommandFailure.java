package org.steelworks.ops.cli.console;

/** An expected command failure with its exit code. The message states what failed, where, why, and how to fix it. */
public final class CommandFailure extends RuntimeException {
    /** The job failed. */
    public static final int FAILED = 1;
    /** The arguments or the recipe are invalid. */
    public static final int USAGE = 2;
    /** The cluster cannot be reached. */
    public static final int UNREACHABLE = 3;
    /** A file, job or other resource does not exist. */
    public static final int NOT_FOUND = 4;
    /** The credentials are missing or insufficient. */
    public static final int UNAUTHORISED = 5;
    /** The command was interrupted. */
    public static final int INTERRUPTED = 130;

    private final int exitCode;

    public CommandFailure(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    public CommandFailure(int exitCode, String message, Throwable cause) {
        super(message, cause);
        this.exitCode = exitCode;
    }

    public int exitCode() {
        return exitCode;
    }

    /** Fails with a usage error unless the option's value is within the range. */
    public static void checkRange(String option, int value, int min, int max) {
        if (value < min || value > max) {
            throw new CommandFailure(USAGE, option + " is " + value + ": give a value from " + min + " to " + max);
        }
    }
}
