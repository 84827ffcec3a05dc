package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The job that a command acts on, and its cluster. */
final class JobOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Mixin
    private ClusterOptions cluster;

    @Parameters(index = "0", paramLabel = "ID", description = "Job ID, as steel jobs shows it.")
    private String id;

    String id() {
        return id;
    }

    ApiClient client() throws IOException {
        return cluster.client();
    }

    /** Requests a change of the job, prints the job's new state and returns the exit code. */
    int change(String action, Consumer<ObjectNode> fields) throws IOException {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        fields.accept(body);
        String state = client().change(id, action, body).path("state").asText();
        command.commandLine().getErr().println("Job " + id + ": " + state);
        return 0;
    }
}
