package org.steelworks.data.clean.recipe;

import java.util.List;
import org.steelworks.core.reward.ScoringProgram;
import org.steelworks.data.clean.program.ProgramFilter;

/** Creates the filter that runs a user's program. */
final class Programs {
    /** The name of every parameter whose value is a command line. {@link OperatorRecipeReader#namedPrograms} relies on it. */
    static final String COMMAND = "command";

    private Programs() {}

    static OperatorEntry entry() {
        return new OperatorEntry(
                ProgramFilter.NAME,
                List.of(
                        new OperatorParameter(
                                COMMAND,
                                ValueKind.COMMAND,
                                List.of(),
                                "The program and its arguments. Files are relative to the recipe's folder."),
                        new OperatorParameter("min_score", ValueKind.NUMBER_OR_NOTHING, null, "Minimum score."),
                        new OperatorParameter("max_score", ValueKind.NUMBER_OR_NOTHING, null, "Maximum score."),
                        OperatorParameter.nullableInteger(
                                "max_processes", "Most copies of the program at a time; null: one per thread.")),
                Programs::filter);
    }

    private static ProgramFilter filter(Arguments arguments) {
        List<String> command = arguments.command();
        if (command.isEmpty() || command.get(0).isBlank()) {
            throw new IllegalArgumentException("needs a program; write, for example, command: [python3, score.py]");
        }
        if (arguments.isNull("min_score") && arguments.isNull("max_score")) {
            throw new IllegalArgumentException(
                    "needs min_score or max_score, because the range of the program's scores is not known");
        }
        int maxProcesses = arguments.isNull("max_processes") ? Integer.MAX_VALUE : arguments.getInt("max_processes");
        if (maxProcesses < 1) {
            throw new IllegalArgumentException("max_processes " + maxProcesses + " is below 1");
        }
        return new ProgramFilter(
                command,
                arguments.isNull("min_score") ? Double.NEGATIVE_INFINITY : arguments.getDouble("min_score"),
                arguments.isNull("max_score") ? Double.POSITIVE_INFINITY : arguments.getDouble("max_score"),
                maxProcesses,
                ScoringProgram.DEFAULT_TIMEOUT,
                arguments.confined());
    }
}
