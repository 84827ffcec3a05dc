package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.ops.cli.client.ClusterOptions;
import org.steelworks.ops.cli.client.VerifyFollower;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.cli.console.ReplayProgress;
import org.steelworks.ops.run.replay.LedgerReplay;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel ledger}: recomputes a run's steps and compares them with its ledger. */
@Command(
        name = "ledger",
        description = "Recompute a run's steps, and compare them with its ledger (the per-step record).",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(verify)")
public final class LedgerCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "missing subcommand: verify");
    }

    @Command(
            name = "verify",
            description = "Recompute steps from the newest checkpoint before them. Compare each step's gradient digest,"
                    + " outcome, weights digest and samples with the ledger. Exits with code 1 if a step differs."
                    + " For a cluster job, the work is spread over the cluster's machines.",
            mixinStandardHelpOptions = true)
    int verify(
            @Parameters(
                            paramLabel = "DIR|ID",
                            description =
                                    "Run folder (the --dir of steel train). If no such folder exists, a job ID such as"
                                            + " pretrain-0003.")
                    Path dir,
            @Option(names = "--from", paramLabel = "S", description = "First step (default: 1).") Long from,
            @Option(names = "--to", paramLabel = "S", description = "Last step (default: the last step in the ledger).")
                    Long to,
            @Mixin ClusterOptions cluster)
            throws IOException, InterruptedException {
        if (VerifyFollower.isJob(dir.toString()) && !Files.exists(dir)) {
            try (ProgressLine progress = Invocation.of(spec).progress("computing")) {
                return new VerifyFollower(
                                cluster.client(),
                                dir.toString(),
                                spec.commandLine().getOut(),
                                spec.commandLine().getErr())
                        .verify(from == null ? 1 : from, to, progress);
            }
        }
        List<LedgerReplay.Verdict> verdicts;
        try (ReplayProgress progress = new ReplayProgress(spec, "computing")) {
            verdicts = LedgerReplay.verify(dir, from == null ? 1 : from, to, progress);
        }
        if (verdicts.isEmpty()) {
            throw new CommandFailure(CommandFailure.FAILED, dir + ": none of these steps could be computed again");
        }
        for (LedgerReplay.Verdict verdict : verdicts) {
            if (verdict.difference() != null) {
                throw new CommandFailure(CommandFailure.FAILED, dir + ": " + verdict.difference());
            }
            spec.commandLine()
                    .getOut()
                    .println("steps " + verdict.from() + " to " + verdict.to()
                            + " repeat the ledger, computed from step " + verdict.base());
        }
        return 0;
    }
}
