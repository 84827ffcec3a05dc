package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel acknowledge}. */
@Command(
        name = "acknowledge",
        description = "Mark an alert as seen, so that it no longer asks for attention.",
        mixinStandardHelpOptions = true,
        footer = {"", "The alert stays listed as acknowledged until it ends. A later occurrence is a new alert."})
public final class AcknowledgeCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Parameters(
            index = "0",
            paramLabel = "ALERT",
            description =
                    "Id of the alert, as steel status shows it, or a kind such as job_failed for all alerts of that kind.")
    private String alert;

    @Option(names = "--undo", description = "Open the alert again.")
    private boolean undo;

    @Override
    public Integer call() throws IOException {
        ApiClient client = cluster.client();
        JsonNode status = client.status();
        List<String> ids = new ArrayList<>();
        for (String list : List.of("attention", "acknowledged")) {
            for (JsonNode each : status.path(list)) {
                if (each.path("kind").asText().equals(alert)) {
                    ids.add(each.path("id").asText());
                }
            }
        }
        for (JsonNode changed :
                client.acknowledge(ids.isEmpty() ? List.of(alert) : ids, !undo).path("alerts")) {
            spec.commandLine()
                    .getErr()
                    .println((undo ? "Open again: " : "Acknowledged: ") + ClusterTable.text(changed, "message"));
        }
        return 0;
    }
}
