package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import org.steelworks.ops.cli.console.TimeSpan;
import org.steelworks.ops.cli.recipe.TimeLimitOption;
import org.steelworks.ops.node.http.Role;
import org.steelworks.ops.platform.machine.ByteSize;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel token}: manages a cluster's API tokens. */
@Command(
        name = "token",
        description = "Create, list or revoke API tokens. Needs an admin token.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(create | ls | revoke)")
public final class TokenCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "missing subcommand: create, ls or revoke");
    }

    @Command(
            name = "create",
            description = {
                "Create a token and print it. The token is not stored and cannot be shown again.",
                "Every control node accepts the token within 5 seconds.",
                "",
                "viewer     can read everything except logs, events and other text that can quote a job's data",
                "submitter  can also submit jobs, and stop, resume, scale and delete their own",
                "operator   can also do that for all jobs, change their data, restart workers" + " and drain nodes",
                "admin      can also create and revoke tokens"
            },
            mixinStandardHelpOptions = true)
    int create(
            @Mixin ClusterOptions cluster,
            @Option(
                            names = "--role",
                            required = true,
                            paramLabel = "R",
                            description = "Role: viewer, submitter, operator or admin.")
                    Role role,
            @Option(
                            names = "--name",
                            required = true,
                            paramLabel = "N",
                            description = "Owner or purpose of the token, shown in lists and logs.")
                    String name,
            @Option(
                            names = "--expires",
                            paramLabel = "TIME",
                            converter = TimeSpan.Converter.class,
                            description = "Lifetime, such as 30d, 12h, 45m or 90s (default: valid until revoked).")
                    TimeSpan expires,
            @Option(
                            names = "--jobs",
                            paramLabel = "N",
                            description =
                                    "Maximum number of queued and running jobs. A pipeline counts as one job (default:"
                                            + " unlimited).")
                    Integer jobs,
            @Option(
                            names = "--workers",
                            paramLabel = "N",
                            description = "Maximum number of workers across the token's runs (default: unlimited).")
                    Integer workers,
            @Option(
                            names = "--time-limit",
                            paramLabel = "TIME",
                            converter = TimeLimitOption.Converter.class,
                            description =
                                    "Maximum running time of each job, such as 12h. A job without a time limit gets"
                                            + " this one (default: unlimited).")
                    TimeSpan timeLimit,
            @Option(
                            names = "--upload-quota",
                            paramLabel = "SIZE",
                            description =
                                    "Maximum total size of the token's uploads, such as 500MiB or 200GiB (default: the setting"
                                            + " steel.uploads.quota).")
                    String uploadQuota)
            throws IOException {
        ObjectNode body =
                JsonNodeFactory.instance.objectNode().put("name", name).put("role", role.key());
        if (expires != null) {
            body.put("expires_seconds", expires.seconds());
        }
        if (jobs != null) {
            body.put("jobs", atLeastOne("--jobs", jobs));
        }
        if (workers != null) {
            body.put("workers", atLeastOne("--workers", workers));
        }
        if (timeLimit != null) {
            body.put(TimeLimitOption.FIELD, timeLimit.seconds());
        }
        if (uploadQuota != null) {
            body.put(
                    "upload_bytes",
                    ByteSize.parse(uploadQuota)
                            .orElseThrow(() -> new ParameterException(
                                    spec.commandLine(),
                                    "--upload-quota is '" + uploadQuota
                                            + "': give a whole number with MiB, GiB or TiB")));
        }
        JsonNode created = cluster.client().createToken(body);
        spec.commandLine().getOut().println(created.path("token").asText());
        spec.commandLine()
                .getErr()
                .println("Token " + created.path("id").asText() + " for " + name + " as " + role.key()
                        + (created.path("expires").isNull()
                                ? ""
                                : ", until " + created.path("expires").asText())
                        + ". Save it now: it is shown only once. To use it, set STEEL_TOKEN");
        return 0;
    }

    private int atLeastOne(String option, int number) {
        if (number < 1) {
            throw new ParameterException(
                    spec.commandLine(), option + " is " + number + ": give 1 or more, or omit the option for no limit");
        }
        return number;
    }

    @Command(name = "ls", description = "List the valid tokens.", mixinStandardHelpOptions = true)
    int ls(@Mixin ClusterOptions cluster, @Option(names = "--json", description = "Print JSON.") boolean json)
            throws IOException {
        JsonNode tokens = cluster.client().tokens();
        if (json) {
            spec.commandLine().getOut().println(tokens.toPrettyString());
        } else {
            ClusterTable.tokens(tokens.path("tokens"), spec.commandLine().getOut());
        }
        return 0;
    }

    @Command(
            name = "revoke",
            description = "Revoke a token, and stop its jobs. Every control node rejects it within 5 seconds.",
            mixinStandardHelpOptions = true)
    int revoke(
            @Mixin ClusterOptions cluster,
            @Parameters(paramLabel = "ID", description = "The token's id, as steel token ls shows it.") String id,
            @Option(names = "--keep-jobs", description = "Let its jobs continue, as when you only replace the token.")
                    boolean keepsJobs)
            throws IOException {
        JsonNode revoked = cluster.client().revokeToken(id, keepsJobs);
        spec.commandLine()
                .getErr()
                .println("Token " + id + " (" + revoked.path("name").asText() + ") is no longer valid");
        revoked.path("stopped_jobs")
                .forEach(
                        job -> spec.commandLine().getErr().println("Job " + job.asText() + " stops with a checkpoint"));
        return 0;
    }
}
