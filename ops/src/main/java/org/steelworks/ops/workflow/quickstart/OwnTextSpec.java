package org.steelworks.ops.workflow.quickstart;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.steelworks.data.read.unit.TextFileOptions;

/**
 * The options of a quickstart on the user's text.
 *
 * @param in files and folders of text
 * @param texts how text files are read
 * @param dir the output folder
 * @param time the time budget for the whole command
 * @param workers the number of worker processes
 * @param resume whether to resume the quickstart in {@code dir}
 * @param port the dashboard's port, or 0 for any free port
 * @param seed the seed for the initial weights and the sample order; null for the default, or for a resumed run's own
 */
public record OwnTextSpec(
        List<Path> in,
        TextFileOptions texts,
        Path dir,
        Duration time,
        int workers,
        boolean resume,
        int port,
        Long seed) {
    private static final int MAX_MINUTES = 7 * 24 * 60;

    public OwnTextSpec {
        in = List.copyOf(in);
        if (workers < 1 || workers > OwnTextRecipe.LEAVES) {
            throw new IllegalArgumentException("--workers is " + workers + ", must be 1 to " + OwnTextRecipe.LEAVES
                    + ": a step has " + OwnTextRecipe.LEAVES + " leaves (gradient accumulation groups)");
        }
    }

    /** The time budget for a value of {@code --minutes}. */
    public static Duration minutes(int minutes) {
        if (minutes < 1 || minutes > MAX_MINUTES) {
            throw new IllegalArgumentException(
                    "--minutes is " + minutes + ", must be 1 to " + MAX_MINUTES + " (a week)");
        }
        return Duration.ofMinutes(minutes);
    }
}
