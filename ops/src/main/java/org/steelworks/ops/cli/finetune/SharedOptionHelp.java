package org.steelworks.ops.cli.finetune;

import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Replaces the help of the shared options whose defaults differ in {@code steel finetune}. */
@NullMarked
final class SharedOptionHelp implements IModelTransformer {
    @Override
    public CommandSpec transform(CommandSpec command) {
        describe(
                command,
                "--workers",
                "Number of data-parallel worker processes (default: chosen from the hardware and the data).");
        describe(
                command,
                "--cluster",
                "URL of the cluster, or a comma-separated list of its control nodes"
                        + " (default: train on this machine, even if STEEL_CLUSTER is set).");
        describe(
                command,
                "--thinking",
                "on or off: whether a reasoning model is prompted to think before it answers (default: on if the"
                        + " answers have reasoning, and off if they have none).");
        return command;
    }

    private static void describe(CommandSpec command, String name, String description) {
        OptionSpec shared = command.findOption(name);
        command.remove(shared);
        command.addOption(shared.toBuilder().description(description).build());
    }
}
