package org.steelworks.eval.sandbox;

/**
 * The outcome of running a program.
 *
 * @param text {@code passed}, {@code timed out}, or {@code failed: } followed by the reason
 */
public record Verdict(String text) {
    /** Whether the program finished in time without an exception. */
    public boolean passed() {
        return text.equals("passed");
    }
}
