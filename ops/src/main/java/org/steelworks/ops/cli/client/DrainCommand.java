package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel drain}. */
@Command(
        name = "drain",
        description = "Remove a node's workers from their runs, for example before you shut down its machine.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The node stays drained across restarts, until you run steel drain NODE --undo. steel status"
                    + " shows when its workers have left."
        })
public final class DrainCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Parameters(index = "0", paramLabel = "NODE", description = "Name of the node, as steel status shows it.")
    private String node;

    @Option(names = "--undo", description = "Let the node's workers join runs again.")
    private boolean undo;

    @Override
    public Integer call() throws IOException {
        String message = cluster.client().drain(node, !undo).path("reason").asText();
        spec.commandLine().getErr().println(Character.toUpperCase(message.charAt(0)) + message.substring(1));
        return 0;
    }
}
