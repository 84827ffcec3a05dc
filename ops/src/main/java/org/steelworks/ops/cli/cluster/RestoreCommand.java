package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.steelworks.ops.admin.backup.NodeRestore;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel restore}. */
@Command(
        name = "restore",
        description = {
            "Restore a node's folder from a backup, and check each file.",
            "Its jobs resume when you start the node."
        },
        mixinStandardHelpOptions = true)
public final class RestoreCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "FILE", description = "Backup file written by steel backup.")
    private Path file;

    @Option(
            names = "--to",
            paramLabel = "NODE",
            description = "The node's new folder, such as trial/node. Default: its original path.")
    private Path to;

    @Option(
            names = "--jobs-to",
            paramLabel = "DIR",
            description = "A new or empty folder for the jobs, such as one on a larger disk.")
    private Path jobsTo;

    @Override
    public Integer call() throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new CommandFailure(CommandFailure.NOT_FOUND, "there is no file " + file);
        }
        NodeRestore.Result result;
        try (ProgressLine progress = Invocation.of(spec).progress("restoring")) {
            result = NodeRestore.run(
                    file, to, jobsTo, (done, total) -> progress.show(done, total, BackupCommand.megabytes(done)));
        }
        PrintWriter err = spec.commandLine().getErr();
        if (!result.omissions().isEmpty()) {
            err.println("The backup lacks the following:");
        }
        result.omissions().forEach(omission -> err.println("  " + BackupCommand.line(omission)));
        result.notes().forEach(note -> err.println(BackupCommand.printable(note)));
        spec.commandLine().getOut().println(result.node());
        return 0;
    }
}
