package org.steelworks.ops.cli.recipe;

import picocli.CommandLine.Option;

/** The {@code --new-chapter} option, which lets a run resume on workers whose numerical results differ. */
public final class NewChapterOption {
    @Option(
            names = "--new-chapter",
            description = "Resume even if a different CPU, thread count or build changes the numerical results. The run"
                    + " then starts a new chapter (a range of steps with the same numerics) at its newest"
                    + " checkpoint. A DPO or GRPO run of 0.1.0-SNAPSHOT moves to a faster arithmetic."
                    + " Has no effect if nothing differs.")
    private boolean requested;

    public boolean requested() {
        return requested;
    }
}
