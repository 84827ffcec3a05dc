package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code steel stop}. */
@Command(
        name = "stop",
        description = "Stop a job and save its last step. steel resume continues from that step.",
        mixinStandardHelpOptions = true)
public final class StopCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private JobSelection selection;

    @Override
    public Integer call() throws IOException {
        ApiClient client = selection.client();
        // Waiting jobs go first, so that none starts on the workers that the others leave.
        List<JsonNode> jobs = selection.jobs(client).stream()
                .sorted(Comparator.comparing(job -> !job.path("state").asText().equals("queued")))
                .toList();
        for (JsonNode job : jobs) {
            String id = job.path("id").asText();
            JsonNode stopped = selection.isGroup() || jobs.size() > 1 ? stopUnlessEnded(client, id) : stop(client, id);
            spec.commandLine()
                    .getErr()
                    .println("Job " + id + ": " + stopped.path("state").asText());
        }
        return 0;
    }

    private static JsonNode stop(ApiClient client, String id) {
        return client.change(id, "stop", JsonNodeFactory.instance.objectNode());
    }

    private static JsonNode stopUnlessEnded(ApiClient client, String id) {
        try {
            return stop(client, id);
        } catch (CommandFailure failure) {
            if (failure.getMessage().contains("[" + JobAnswer.Cause.WRONG_STATE.errorCode() + "]")) {
                return client.job(id);
            }
            throw failure;
        }
    }
}
