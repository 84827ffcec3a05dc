package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel status}. */
@Command(
        name = "status",
        description = "Show a cluster's nodes, workers, unfinished jobs and last ten ended jobs.",
        mixinStandardHelpOptions = true)
public final class StatusCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Option(names = "--json", description = "Print JSON, with all jobs.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        JsonNode status = cluster.client().status();
        if (json) {
            spec.commandLine().getOut().println(status.toPrettyString());
        } else {
            ClusterTable.status(status, spec.commandLine().getOut());
        }
        return 0;
    }
}
