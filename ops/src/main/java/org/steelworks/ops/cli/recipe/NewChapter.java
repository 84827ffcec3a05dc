package org.steelworks.ops.cli.recipe;

import picocli.CommandLine.Option;

/** Whether a run may go on with workers that compute other bits than those before. */
public final class NewChapter {
    @Option(
            names = "--new-chapter",
            description =
                    "Go on also where processor, threads or build compute other bits than before: the run begins a"
                            + " new chapter at its newest checkpoint. Where nothing differs it goes on as it is.")
    private boolean asked;

    public boolean asked() {
        return asked;
    }
}
