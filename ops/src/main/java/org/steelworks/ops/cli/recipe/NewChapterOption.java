package org.steelworks.ops.cli.recipe;

import picocli.CommandLine.Option;

/** The {@code --new-chapter} option, which lets a run resume on workers whose numerical results differ. */
public final class NewChapterOption {
    @Option(
            names = "--new-chapter",
            description = "Resume even if a different CPU, thread count or build changes the numerical results. The run"
                    + " then starts a new chapter (a range of steps with the same numerics) at its newest"
                    + " checkpoint. A DPO or GRPO run of an earlier release moves to the faster arithmetic of this one."
                    + " Has no effect if nothing differs.")
    private boolean requested;

    public boolean requested() {
        return requested;
    }
}
