package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.Streams;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel delete}. */
@Command(
        name = "delete",
        description = "Remove an ended job from the cluster's job list. Its files are kept.",
        mixinStandardHelpOptions = true)
public final class DeleteCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private JobOptions target;

    @Option(names = "--yes", description = "Do not ask for confirmation. The command only asks on a terminal.")
    private boolean yes;

    @Override
    public Integer call() throws IOException {
        String id = target.id();
        ApiClient client = target.client();
        Streams streams = Invocation.of(spec).streams();
        JsonNode job = client.job(id);
        if (!yes && streams.terminal() && !confirmed(job, streams)) {
            streams.err().println("Job " + id + " was not deleted");
            return 0;
        }
        client.delete(id);
        streams.err()
                .println("Job " + id + " was removed from the list; its files are in "
                        + job.path("dir").asText());
        return 0;
    }

    private static boolean confirmed(JsonNode job, Streams streams) throws IOException {
        streams.err()
                .print("Delete job " + job.path("id").asText() + " ("
                        + job.path("name").asText() + ", " + job.path("state").asText() + ")? [y/N] ");
        streams.err().flush();
        String answer = new BufferedReader(new InputStreamReader(streams.in(), StandardCharsets.UTF_8)).readLine();
        return answer != null && answer.strip().toLowerCase(Locale.ROOT).matches("y|yes");
    }
}
