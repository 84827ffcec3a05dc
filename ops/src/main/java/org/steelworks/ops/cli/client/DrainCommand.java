package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.steelworks.core.id.WorkerId;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel drain}. */
@Command(
        name = "drain",
        description = "Remove a node's workers, or one worker, from all runs.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "A node or worker stays drained across restarts, until you repeat the command with --undo. steel status"
                    + " shows when the workers have left.",
            "",
            "To exclude a bad GPU, drain its worker: cuda:3 of the node gpu-2 has the worker gpu-2/w3."
        })
public final class DrainCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Parameters(
            index = "0",
            paramLabel = "NODE[/wN]",
            description = "Name of a node or worker, as steel status shows it.")
    private String name;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Why one worker is drained. The status and the dashboard show it.")
    private String reason;

    @Option(names = "--undo", description = "Let the workers join runs again.")
    private boolean undo;

    @Override
    public Integer call() throws IOException {
        boolean oneWorker = name.contains("/");
        if (reason != null && (undo || !oneWorker)) {
            throw new ParameterException(
                    spec.commandLine(), "--reason applies only when you drain one worker, such as gpu-2/w3");
        }
        JsonNode answer = oneWorker
                ? cluster.client().drain(worker(), !undo, reason)
                : cluster.client().drain(name, !undo);
        String message = answer.path("reason").asText();
        spec.commandLine().getErr().println(Character.toUpperCase(message.charAt(0)) + message.substring(1));
        return 0;
    }

    private WorkerId worker() {
        try {
            return WorkerId.parse(name);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(),
                    "'" + name + "' is not a worker such as gpu-2/w3; steel status lists the workers",
                    e);
        }
    }
}
