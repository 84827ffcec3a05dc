package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.steelworks.ops.admin.backup.NodeBackup;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel restore}. */
@Command(
        name = "restore",
        description = "Restore a node's folder from a backup, to its original location. Its jobs resume when you"
                + " start the node.",
        mixinStandardHelpOptions = true)
public final class RestoreCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "FILE", description = "Backup file written by steel backup.")
    private Path file;

    @Override
    public Integer call() throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new CommandFailure(CommandFailure.NOT_FOUND, "there is no file " + file);
        }
        Path node;
        try (ProgressLine progress = Invocation.of(spec).progress("restoring")) {
            node = NodeBackup.restore(file, (done, total) -> progress.show(done, total, BackupCommand.megabytes(done)));
        }
        spec.commandLine().getOut().println(node);
        return 0;
    }
}
