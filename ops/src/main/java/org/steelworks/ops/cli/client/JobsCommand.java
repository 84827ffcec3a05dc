package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel jobs}. */
@Command(name = "jobs", description = "List the jobs of a cluster.", mixinStandardHelpOptions = true)
public final class JobsCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Option(names = "--csv", description = "Print CSV, with the results and the recipe keys that differ.")
    private boolean csv;

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description = "List only this sweep, with the results and the recipe keys that differ.")
    private String group;

    @Option(
            names = "--sort",
            paramLabel = "COLUMN",
            description =
                    "Sort by a column of --csv, such as validation_loss or train.seed. Losses and rewards have the best first,"
                            + " and failed and doubtful jobs last.")
    private String sort;

    @Option(names = "--reverse", description = "Reverse the order of --sort.")
    private boolean reverse;

    @Override
    public Integer call() throws IOException {
        if (json && csv) {
            throw new CommandFailure(CommandFailure.USAGE, "give either --json or --csv");
        }
        ApiClient client = cluster.client();
        boolean detailed = csv || group != null || sort != null;
        JobSheet sheet = new JobSheet(
                group == null ? client.jobs() : client.group(group),
                id -> detailed ? client.recipeValues(id) : Map.of());
        if (sort != null || reverse) {
            sheet.sort(sort == null ? "submitted" : sort, reverse);
        }
        List<JsonNode> jobs = sheet.jobs();
        if (sort != null && !jobs.isEmpty() && !sheet.has(sort)) {
            spec.commandLine().getErr().println("warning: no job has a " + sort + ", so the list is not ranked");
        }
        if (csv) {
            sheet.printCsv(spec.commandLine().getOut());
        } else if (json) {
            var body = JsonNodeFactory.instance.objectNode();
            body.putArray("jobs").addAll(jobs);
            spec.commandLine().getOut().println(body.toPrettyString());
        } else if (detailed) {
            sheet.printTable(spec.commandLine().getOut());
        } else {
            ClusterTable.jobs(jobs, spec.commandLine().getOut());
        }
        JobWarnings.print(jobs, spec.commandLine().getErr());
        return 0;
    }
}
