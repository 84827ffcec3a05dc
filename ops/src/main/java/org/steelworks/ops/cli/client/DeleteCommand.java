package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.steelworks.ops.cli.console.CommandFailure;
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
        description = "Remove ended jobs from the cluster's job list. Their files are kept without --files.",
        mixinStandardHelpOptions = true)
public final class DeleteCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private JobSelection selection;

    @Option(
            names = "--files",
            description =
                    "Also delete each job's folder with its checkpoints. A mirror is kept. Refused while another job needs the files.")
    private boolean files;

    @Option(names = "--yes", description = "Do not ask for confirmation. The command only asks on a terminal.")
    private boolean yes;

    @Override
    public Integer call() throws IOException {
        ApiClient client = selection.client();
        Streams streams = Invocation.of(spec).streams();
        List<JsonNode> jobs = new ArrayList<>(selection.jobs(client));
        // A job that has not ended goes first, so that its refusal deletes nothing. A later job may need an earlier
        // one's files.
        jobs.sort(Comparator.comparing(LogFollower::hasEnded)
                .thenComparing(job -> Instant.parse(job.path("submitted").asText()), Comparator.reverseOrder()));
        if (!yes && streams.terminal() && !confirmed(jobs, streams)) {
            jobs.forEach(job -> streams.err().println("Job " + job.path("id").asText() + " was not deleted"));
            return 0;
        }
        for (JsonNode job : jobs) {
            String id = job.path("id").asText();
            // Earlier releases ignore the parameter. Their jobs have no field "group".
            if (files && !job.has("group")) {
                throw new CommandFailure(
                        CommandFailure.USAGE, "this cluster cannot delete files: upgrade it, or leave out --files");
            }
            client.delete(id, files);
            streams.err()
                    .println("Job " + id
                            + (files
                                    ? " was deleted with its files in "
                                    : " was removed from the list; its files are in ")
                            + job.path("dir").asText());
        }
        return 0;
    }

    private boolean confirmed(List<JsonNode> jobs, Streams streams) throws IOException {
        JsonNode job = jobs.get(0);
        String what = jobs.size() > 1
                ? jobs.size() + " jobs"
                : "job " + job.path("id").asText() + " (" + ClusterTable.text(job, "name") + ", "
                        + job.path("state").asText() + ")";
        streams.err().print("Delete " + what + (files ? " with all checkpoints and other files" : "") + "? [y/N] ");
        streams.err().flush();
        String answer = new BufferedReader(new InputStreamReader(streams.in(), StandardCharsets.UTF_8)).readLine();
        return answer != null && answer.strip().toLowerCase(Locale.ROOT).matches("y|yes");
    }
}
