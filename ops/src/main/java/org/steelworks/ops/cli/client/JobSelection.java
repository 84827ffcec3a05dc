package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The jobs that a command acts on, and their cluster. */
final class JobSelection {
    @Mixin
    private ClusterOptions cluster;

    @Parameters(arity = "0..*", paramLabel = "ID", description = "Job IDs, as steel jobs shows them.")
    private List<String> ids = new ArrayList<>();

    @Option(names = "--group", paramLabel = "NAME", description = "All jobs of this sweep, instead of IDs.")
    private String group;

    ApiClient client() throws IOException {
        if (ids.isEmpty() != isGroup()) {
            throw new CommandFailure(CommandFailure.USAGE, "give either a job's ID or --group NAME");
        }
        return cluster.client();
    }

    boolean isGroup() {
        return group != null;
    }

    List<JsonNode> jobs(ApiClient client) {
        return isGroup()
                ? client.group(group)
                : ids.stream().distinct().map(client::job).toList();
    }
}
