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
import org.steelworks.ops.jobs.verify.LedgerReplay;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel ledger}: whether a run's steps are what its ledger says. */
@Command(
        name = "ledger",
        description = "Verify the ledger of a run: its steps are computed again and compared.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(verify)")
public final class LedgerCommand implements Runnable {
    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "say what to do with the ledger: verify");
    }

    @Command(
            name = "verify",
            description = "Compute steps again, from the newest checkpoint before them, and compare gradient digest,"
                    + " outcome, weights digest and samples with the ledger; ends with 1 where a step differs."
                    + " The steps of a cluster's job are shared by its machines.",
            mixinStandardHelpOptions = true)
    int verify(
            @Parameters(
                            paramLabel = "DIR|ID",
                            description = "Folder of a run, the --dir of its train; or a job of a cluster, such as"
                                    + " pretrain-0003, where there is no such folder.")
                    Path dir,
            @Option(names = "--from", paramLabel = "S", description = "First step (default: 1).") Long from,
            @Option(names = "--to", paramLabel = "S", description = "Last step (default: the ledger's newest).")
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
        try (ProgressLine progress = Invocation.of(spec).progress("computing")) {
            verdicts = LedgerReplay.verify(dir, from == null ? 1 : from, to, new LedgerReplay.Listener() {
                @Override
                public void note(String sentence) {
                    spec.commandLine().getErr().println(sentence);
                }

                @Override
                public void computed(long done, long total) {
                    progress.show(done, total, done + "/" + total + " steps");
                }
            });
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
