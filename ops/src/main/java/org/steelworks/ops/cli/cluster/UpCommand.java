package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.steelworks.ops.cli.client.UserToken;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.node.wiring.ShutdownSignals;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel up}: runs a whole cluster on this machine, in the foreground. */
@Command(
        name = "up",
        description = {
            "Start a cluster on this machine, in the foreground.",
            "Ctrl-C stops the cluster. Its jobs resume when you start it again with the same folder."
        },
        mixinStandardHelpOptions = true)
public final class UpCommand implements Callable<Integer> {
    static final int MAX_DEFAULT_WORKERS = 4;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--workers",
            paramLabel = "N",
            description =
                    "Number of worker processes (default: one per T CPU cores, at most " + MAX_DEFAULT_WORKERS + ").")
    private Integer workers;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Folder for the cluster's files (default: ${DEFAULT-VALUE}).")
    private Path dir = Path.of("steel-cluster");

    @Option(
            names = "--port",
            paramLabel = "P",
            description = "Port of the API and dashboard, 0 for any free port (default: ${DEFAULT-VALUE}).")
    private int port = 7600;

    @Option(
            names = "--join-port",
            paramLabel = "P",
            description = "TCP port at which other nodes join with steel node. Use the same port after a restart"
                    + " (default: any free port, for a single-node cluster).")
    private int joinPort;

    @Option(
            names = "--threads",
            paramLabel = "T",
            description = "Compute threads per worker (default: ${DEFAULT-VALUE}).")
    private int threads = 1;

    @Option(names = "--no-save", description = "Do not save the token in the user's config folder.")
    private boolean noSave;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        int workerCount = workers != null ? workers : defaultWorkers(threads);
        CommandFailure.checkRange("--workers", workerCount, 1, 1022);
        CommandFailure.checkRange("--threads", threads, 1, 1024);
        CommandFailure.checkRange("--port", port, 0, 65_535);
        CommandFailure.checkRange("--join-port", joinPort, 0, 65_535);
        CompletableFuture<Integer> shutdown = ShutdownSignals.firstSignal();
        Path folder = dir.toAbsolutePath().normalize().resolve("node");
        try (LocalNode node = LocalNode.start(
                new LocalNode.Options(folder, workerCount, threads, port, Map.of("steel.node.port", joinPort)))) {
            PrintWriter err = spec.commandLine().getErr();
            node.whenBroken(reason -> {
                err.println("This node stops: " + reason);
                shutdown.complete(CommandFailure.FAILED);
            });
            String notice = noSave ? null : UserToken.save(node.tokenFile());
            if (notice != null) {
                err.println(notice);
            }
            PrintWriter out = spec.commandLine().getOut();
            out.println("Cluster " + node.url());
            out.println("Token   " + node.tokenFile());
            if (joinPort != 0) {
                out.println("Nodes   join at 127.0.0.1:" + joinPort);
            }
            out.flush();
            Invocation.of(spec)
                    .note(workerCount + (workerCount == 1 ? " worker" : " workers")
                            + ". Submit with: steel submit RECIPE" + (port == 7600 ? "" : " --cluster " + node.url())
                            + ". Ctrl-C ends the cluster.");
            int exitCode = shutdown.get();
            err.println("Shutting down; running jobs resume when the cluster is started again.");
            node.suspend(err::println);
            return exitCode;
        }
    }

    /** Returns the default worker count for the given number of threads per worker. */
    static int defaultWorkers(int threads) {
        return Math.max(
                1, Math.min(MAX_DEFAULT_WORKERS, Runtime.getRuntime().availableProcessors() / Math.max(1, threads)));
    }
}
