package org.steelworks.ops.workflow.quickstart;

import java.nio.file.Path;

/**
 * The options of the bundled quickstart.
 *
 * @param dir the output folder
 * @param workers the number of worker processes
 * @param kills the number of workers to kill during training
 * @param resume whether to resume the quickstart in {@code dir}
 * @param port the dashboard's port, or 0 for any free port
 * @param seed the seed for the initial weights and the sample order; null for the default, or for a resumed run's own
 * @param steps the number of training steps
 */
public record QuickstartSpec(Path dir, int workers, int kills, boolean resume, int port, Long seed, long steps) {
    public static final long DEFAULT_SEED = 3407;

    /** Uses the default number of steps. */
    public QuickstartSpec(Path dir, int workers, int kills, boolean resume, int port, Long seed) {
        this(dir, workers, kills, resume, port, seed, QuickstartRecipe.STEPS);
    }

    public QuickstartSpec {
        if (workers < 1 || workers > QuickstartRecipe.LEAVES) {
            throw new IllegalArgumentException("--workers is " + workers + ", must be 1 to " + QuickstartRecipe.LEAVES
                    + ": a step of the quickstart has " + QuickstartRecipe.LEAVES
                    + " leaves (gradient accumulation groups)");
        }
        if (kills < 0 || kills > 10) {
            throw new IllegalArgumentException("--kills is " + kills + ", must be 0 to 10");
        }
    }
}
