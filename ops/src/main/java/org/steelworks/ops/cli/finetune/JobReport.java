package org.steelworks.ops.cli.finetune;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.client.OutageRetry;
import org.steelworks.ops.cli.client.WaitCommand;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.report.Comparison;
import org.steelworks.ops.run.report.RunReport;
import picocli.CommandLine.Model.CommandSpec;

/** Waits for the report of a cluster's job. */
final class JobReport {
    /** Another control node's copy of the job's folder may get the report a little later than the job's state. */
    private static final int COPY_WAIT_SECONDS = 20;

    private JobReport() {}

    /**
     * Shows the job's progress until it ends, and returns its comparison.
     *
     * @throws CommandFailure unless the job succeeds with one
     */
    static Comparison await(CommandSpec command, ApiClient client, String id) throws IOException, InterruptedException {
        PrintWriter err = command.commandLine().getErr();
        OutageRetry outage = new OutageRetry(err, "then the wait continues");
        WaitCommand.awaitWithProgress(command, client, id);
        if (WaitCommand.await(client, List.of(id), err) != 0) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "job " + id + " ended without a report: the same command with --resume continues it");
        }
        RunReport report = fetch(client, id, outage);
        if (report.comparison() == null) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "job " + id + " succeeded without a report: "
                            + InputReport.escapeControlCharacters(report.failure())
                            + ". The same command with --resume computes it again, and steel download " + id
                            + " fetches its model");
        }
        return report.comparison();
    }

    private static RunReport fetch(ApiClient client, String id, OutageRetry outage)
            throws IOException, InterruptedException {
        for (int seconds = 0; seconds < COPY_WAIT_SECONDS; seconds++) {
            try {
                return RunReport.parse(outage.call(() -> client.report(id)));
            } catch (CommandFailure e) {
                if (e.exitCode() != CommandFailure.NOT_FOUND) {
                    throw e;
                }
                TimeUnit.SECONDS.sleep(1);
            }
        }
        return new RunReport(null, "its folder on this control node has no " + RunReport.FILE);
    }
}
