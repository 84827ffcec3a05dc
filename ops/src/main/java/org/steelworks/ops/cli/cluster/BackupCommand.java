package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.steelworks.ops.admin.backup.NodeBackup;
import org.steelworks.ops.admin.backup.Omission;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel backup}. */
@Command(
        name = "backup",
        description = {"Back up a control node's jobs, runs, tokens and keys to one file.", "The node may be running."},
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Keep the file secret: it contains the cluster's tokens. steel restore FILE restores it.",
            "The command names what it omits. If the backup should have had that, it keeps the file and exits with 1."
        })
public final class BackupCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "NODE", description = "The node's folder, such as steel-cluster/node.")
    private Path node;

    @Option(names = "--out", paramLabel = "FILE", required = true, description = "The file to write.")
    private Path out;

    @Option(
            names = "--without-outside",
            description =
                    "Succeed although a job's own --dir, checkpoint.dir or prepare.out is omitted. Save those yourself.")
    private boolean skipsOutside;

    @Override
    public Integer call() throws IOException {
        if (Files.exists(out)) {
            throw new CommandFailure(CommandFailure.USAGE, out + " already exists: name another file with --out");
        }
        if (!Files.isDirectory(node)) {
            throw new CommandFailure(CommandFailure.NOT_FOUND, "there is no folder " + node);
        }
        List<Omission> omissions;
        try (ProgressLine progress = Invocation.of(spec).progress("saving")) {
            omissions = NodeBackup.write(
                    node,
                    out.toAbsolutePath(),
                    !skipsOutside,
                    (done, total) -> progress.show(done, total, megabytes(done)));
        }
        PrintWriter err = spec.commandLine().getErr();
        omissions.forEach(omission -> err.println(line(omission)));
        err.println(out + ": " + megabytes(Files.size(out)) + " of " + node);
        if (omissions.stream().anyMatch(Omission::isFault)) {
            throw new CommandFailure(
                    CommandFailure.FAILED, out + " was written, but it is incomplete: see the warnings above");
        }
        return 0;
    }

    static String line(Omission omission) {
        return (omission.isFault() ? "Warning: " : "Note: ") + printable(omission.text());
    }

    /** A submitter chooses the names and targets of some links, so control characters are replaced. */
    static String printable(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }

    static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
    }
}
