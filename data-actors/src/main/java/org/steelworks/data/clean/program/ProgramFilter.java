package org.steelworks.data.clean.program;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.steelworks.core.reward.ScoringProgram;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.OperatorFailure;
import org.steelworks.data.clean.StatisticRange;

/**
 * Filters texts by the number that a user's program prints for each ({@code program_score}). The program starts when
 * the first text arrives. If it fails, the filter throws an {@link OperatorFailure}.
 */
public final class ProgramFilter implements Filter {
    public static final String NAME = "program_filter";

    private final List<String> command;
    private final StatisticRange range;
    private final ProgramPool programs;

    /**
     * @param maxProcesses the most copies of the program that run at a time
     * @param timeout see {@link ScoringProgram#DEFAULT_TIMEOUT}
     * @param confined whether the program runs without the node's credentials
     */
    public ProgramFilter(
            List<String> command,
            double minScore,
            double maxScore,
            int maxProcesses,
            Duration timeout,
            boolean confined) {
        this.command = List.copyOf(command);
        this.range = new StatisticRange("program_score", "min_score", minScore, "max_score", maxScore);
        this.programs = new ProgramPool(
                maxProcesses, () -> new ScoringProgram(this.command, timeout, confined, ScoringProgram.Mode.IMMEDIATE));
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public StatisticRange range() {
        return range;
    }

    @Override
    public boolean measuresDropped() {
        return false;
    }

    @Override
    public double measure(String text) {
        ScoringProgram program = programs.take();
        try {
            return score(program, line(text));
        } catch (IOException e) {
            throw new OperatorFailure(
                    "the program " + command + " of " + NAME + " failed: " + e.getMessage()
                            + ". It gets one line of JSON on standard input, and has to print and flush one number for it",
                    e);
        } finally {
            programs.giveBack(program);
        }
    }

    private static double score(ScoringProgram program, String line) throws IOException {
        try {
            return program.score(line, () -> {});
        } catch (ScoringProgram.Silent e) {
            // The program may be waiting for the end of its input, which the second attempt gives it.
            return program.score(line, () -> {});
        }
    }

    /** Escapes Unicode's further line ends too, because some languages split their input at them. */
    private static String line(String text) {
        return JsonNodeFactory.instance
                .objectNode()
                .put("text", text)
                .toString()
                .replace("\u0085", "\\u0085")
                .replace("\u2028", "\\u2028")
                .replace("\u2029", "\\u2029");
    }

    @Override
    public void release() {
        programs.stopAll();
    }
}
