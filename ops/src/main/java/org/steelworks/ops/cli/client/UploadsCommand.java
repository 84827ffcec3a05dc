package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.platform.machine.ByteSize;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel uploads}: lists and removes the uploads that count against a token's quota. */
@Command(
        name = "uploads",
        description = "List or remove the files that your token has uploaded to a cluster.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(ls | rm)")
public final class UploadsCommand implements Runnable {
    private static final String ROW = "%-32s  %10s  %-28s  %s%n";

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "missing subcommand: ls or rm");
    }

    @Command(name = "ls", description = "List your uploads and your quota.", mixinStandardHelpOptions = true)
    int ls(@Mixin ClusterOptions cluster, @Option(names = "--json", description = "Print JSON.") boolean json)
            throws IOException {
        JsonNode response = cluster.client().get(ApiClient.UPLOADS);
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(response.toPrettyString());
            return 0;
        }
        out.printf(ROW, "ID", "SIZE", "KEPT", "NAME");
        for (JsonNode upload : response.path("uploads")) {
            List<String> jobs = new ArrayList<>();
            upload.path("jobs").forEach(job -> jobs.add(job.asText()));
            out.printf(
                    ROW,
                    upload.path("id").asText(),
                    ByteSize.format(upload.path("bytes").asLong()),
                    jobs.isEmpty() ? "until " + upload.path("expires").asText() : "for " + String.join(", ", jobs),
                    upload.path("name").asText() + (upload.path("complete").asBoolean() ? "" : " (incomplete)"));
        }
        out.println(ByteSize.format(response.path("used_bytes").asLong()) + " of "
                + ByteSize.format(response.path("quota_bytes").asLong()) + " used");
        return 0;
    }

    @Command(name = "rm", description = "Remove uploads that no job needs.", mixinStandardHelpOptions = true)
    int rm(
            @Mixin ClusterOptions cluster,
            @Parameters(arity = "1..*", paramLabel = "ID", description = "Upload ID, as steel uploads ls shows it.")
                    List<String> ids)
            throws IOException {
        ApiClient client = cluster.client();
        for (String id : ids) {
            client.removeUpload(id);
            spec.commandLine().getErr().println("Upload " + id + " was removed");
        }
        return 0;
    }
}
