package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel dismiss}. */
@Command(
        name = "dismiss",
        description = "Stop listing a lost node that will not return.",
        mixinStandardHelpOptions = true,
        footer = {"", "The node keeps its certificate and can still join the cluster again."})
public final class DismissCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Parameters(index = "0", paramLabel = "NODE", description = "Name of the node, as steel status shows it.")
    private String node;

    @Override
    public Integer call() throws IOException {
        cluster.client().dismiss(node);
        spec.commandLine().getErr().println("Node " + node + " is no longer listed as lost");
        return 0;
    }
}
