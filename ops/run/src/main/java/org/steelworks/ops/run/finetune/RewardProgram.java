package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.ScoringProgram;

/** Asks a user's reward program, and gives it three attempts at each answer. Not thread-safe. */
final class RewardProgram implements AutoCloseable {
    private static final int MAX_ATTEMPTS = 3;

    private final List<String> command;
    private final ScoringProgram program;

    /** The parameters are those of {@link ScoringProgram}. */
    RewardProgram(List<String> command, Duration timeout, boolean confined) {
        this.command = command;
        this.program = new ScoringProgram(command, timeout, confined, ScoringProgram.Lapses.TOLERATE);
    }

    /**
     * Returns the program's reward for a line.
     *
     * @param heartbeat called periodically while waiting
     * @throws RewardFailed after three failed attempts; the message describes the last
     */
    double reward(String line, Runnable heartbeat) {
        String failure = "";
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            try {
                return program.score(line, heartbeat);
            } catch (IOException e) {
                failure = e.getMessage();
            }
        }
        throw new RewardFailed(
                "the reward program " + command + " failed " + MAX_ATTEMPTS + " times on one answer: " + failure
                        + ". It gets one line of JSON on standard input and has to print one number for it; this was the line: "
                        + ChildProcess.truncate(line));
    }

    @Override
    public void close() {
        program.close();
    }
}
