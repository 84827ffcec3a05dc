package org.steelworks.ops.cli.recipe;

import picocli.CommandLine.Option;

/** The {@code --new-chapter} option, which lets a run resume on workers whose numerical results differ. */
public final class NewChapterOption {
    @Option(
            names = "--new-chapter",
            description = "Resume even if another CPU, thread count or build changes the numerical results. If one"
                    + " does, a new chapter of the run starts at its newest checkpoint. A DPO or GRPO run of"
                    + " 0.1.0-SNAPSHOT moves to a faster arithmetic.")
    private boolean requested;

    public boolean requested() {
        return requested;
    }
}
