package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.ScoringProgram;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.data.finetune.row.InputReport;

/**
 * Asks a user's reward program, and gives it three attempts at each answer. No other output can
 * have been taken for a reward, so a later failure casts no doubt on it. Not thread-safe.
 */
final class RewardProgram implements AutoCloseable {
    private static final int MAX_ATTEMPTS = 3;

    private final List<String> command;
    private final List<FeedbackSpec.Weight> weights;
    private final ScoringProgram program;

    /** The other parameters are those of {@link ScoringProgram}. */
    RewardProgram(List<String> command, List<FeedbackSpec.Weight> weights, Duration timeout, boolean confined) {
        this.weights = weights;
        this.command = command;
        this.program = new ScoringProgram(command, timeout, confined, ScoringProgram.Mode.CONFIRMED);
    }

    /**
     * Returns the program's reward for a line.
     *
     * @param heartbeat called periodically while waiting
     * @throws RewardFailed after stray output, or after three failed attempts; the message describes the last
     */
    RewardReply.Reward reward(RewardLine input, Runnable heartbeat) {
        String line = input.text();
        String failure = "";
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            heartbeat.run();
            try {
                return program.ask(line, new RewardReply(input.id(), weights), heartbeat);
            } catch (ScoringProgram.StrayOutput e) {
                throw failed("failed: " + e.getMessage(), "; the last line was: " + ChildProcess.truncate(line));
            } catch (IOException e) {
                failure = e.getMessage();
            }
        }
        throw failed(
                "failed " + MAX_ATTEMPTS + " times on one answer: " + failure,
                "; this was the line: " + ChildProcess.truncate(line));
    }

    /** @throws RewardFailed if the program prints more than its rewards before it ends */
    void finish(Runnable heartbeat) {
        try {
            program.finish(heartbeat);
        } catch (IOException e) {
            throw failed("failed: " + e.getMessage(), "");
        }
    }

    private RewardFailed failed(String problem, String input) {
        return new RewardFailed(InputReport.escapeControlCharacters("the reward program " + command + " " + problem
                + ". It gets one line of JSON on standard input and has to print " + RewardReply.expected(weights)
                + input));
    }

    /** Returns what the user must know about the rewards so far, or an empty reason. */
    Reason warning() {
        return program.restartsForEachLine()
                ? ReasonCode.REWARD_UNCONFIRMED.of(
                        InputReport.escapeControlCharacters(ChildProcess.truncate(command.toString())))
                : Reason.NONE;
    }

    @Override
    public void close() {
        program.close();
    }
}
