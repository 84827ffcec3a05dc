package org.steelworks.ops.cli.lab;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.steelworks.ops.cli.client.UserToken;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.lab.LabCluster;
import org.steelworks.ops.lab.LabControl;
import org.steelworks.ops.lab.Relay;
import org.steelworks.ops.node.wiring.ShutdownSignals;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel lab}: simulates a multi-machine cluster on this machine, for trying out commands and faults. */
@Command(
        name = "lab",
        description =
                "Simulate a multi-machine cluster on this machine, to try out commands and faults. Needs" + " root.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The machines are network namespaces on an isolated bridge. Ctrl-C in the terminal of steel"
                    + " lab up stops them."
        })
public final class LabCommand implements Runnable {
    private static final int STARTUP_TIMEOUT_S = 120;
    private static final String DIR_HELP = "Folder of the lab (default: ${DEFAULT-VALUE}).";
    private static final String MACHINE_HELP = "Number of the machine, from 1.";

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command: up, kill, start, cut, slow, heal or add");
    }

    @Command(name = "up", description = "Start a lab, in the foreground.", mixinStandardHelpOptions = true)
    int up(
            @Option(
                            names = "--machines",
                            paramLabel = "N",
                            defaultValue = "3",
                            description = "Number of machines (default: ${DEFAULT-VALUE}).")
                    int machines,
            @Option(
                            names = "--workers",
                            paramLabel = "N",
                            defaultValue = "1",
                            description = "Worker processes per machine (default: ${DEFAULT-VALUE}).")
                    int workers,
            @Option(
                            names = "--port",
                            paramLabel = "P",
                            defaultValue = "7600",
                            description = "Port of the API and dashboard on this machine (default: ${DEFAULT-VALUE}).")
                    int port,
            @Option(
                            names = "--dir",
                            paramLabel = "D",
                            defaultValue = LabControl.FOLDER,
                            description = "Folder for the disks of all machines (default: ${DEFAULT-VALUE}).")
                    Path dir)
            throws IOException, InterruptedException, ExecutionException {
        if (machines < 1 || machines > 250 || workers < 1 || workers > 64) {
            throw new CommandFailure(CommandFailure.USAGE, "give 1 to 250 machines with 1 to 64 workers each");
        }
        if (Files.exists(dir)) {
            throw new CommandFailure(
                    CommandFailure.FAILED, dir + " already exists: delete it, or name another folder with --dir");
        }
        CompletableFuture<Integer> shutdown = ShutdownSignals.firstSignal();
        PrintWriter out = spec.commandLine().getOut();
        try (LabCluster cluster = new LabCluster(dir, launcher(), workers);
                LabControl control = LabControl.serve(dir, cluster)) {
            for (int i = 0; i < machines; i++) {
                cluster.add();
            }
            cluster.serve(port);
            awaitStartup(cluster, shutdown);
            if (shutdown.isDone()) {
                return shutdown.get();
            }
            String notice = UserToken.save(cluster.tokenFile());
            out.println("Cluster http://127.0.0.1:" + port);
            out.println("Token   " + cluster.tokenFile());
            out.flush();
            Invocation.of(spec)
                    .note((notice == null ? "" : notice + "\n") + machines
                            + " machines are starting; steel status shows them. Ctrl-C stops them and keeps " + dir
                            + ".");
            return shutdown.get();
        }
    }

    static List<String> launcher() {
        return List.of(BenchRunner.home().normalize().resolve("steel").toString());
    }

    private static void awaitStartup(LabCluster cluster, CompletableFuture<Integer> shutdown)
            throws IOException, InterruptedException, ExecutionException {
        for (int i = 0; i < STARTUP_TIMEOUT_S && !cluster.isServing(); i++) {
            try {
                shutdown.get(1, TimeUnit.SECONDS);
                return;
            } catch (TimeoutException e) {
                // no shutdown signal yet; keep waiting
            }
        }
        if (!cluster.isServing()) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "the first machine did not start within " + STARTUP_TIMEOUT_S + " s; see " + cluster.log(1));
        }
    }

    @Command(name = "kill", description = "Kill a machine, like a power cut.", mixinStandardHelpOptions = true)
    int kill(
            @Parameters(paramLabel = "MACHINE", description = MACHINE_HELP) int machine,
            @Option(names = "--wipe", description = "Also erase its disk.") boolean wipe,
            @Option(names = "--dir", paramLabel = "D", defaultValue = LabControl.FOLDER, description = DIR_HELP)
                    Path dir)
            throws IOException {
        int exitCode = sendRequest(dir, "kill " + machine);
        return wipe ? sendRequest(dir, "wipe " + machine) : exitCode;
    }

    @Command(name = "start", description = "Start a machine that was killed.", mixinStandardHelpOptions = true)
    int start(
            @Parameters(paramLabel = "MACHINE", description = MACHINE_HELP) int machine,
            @Option(names = "--dir", paramLabel = "D", defaultValue = LabControl.FOLDER, description = DIR_HELP)
                    Path dir)
            throws IOException {
        return sendRequest(dir, "start " + machine);
    }

    @Command(name = "cut", description = "Disconnect a machine from the network.", mixinStandardHelpOptions = true)
    int cut(
            @Parameters(paramLabel = "MACHINE", description = MACHINE_HELP) int machine,
            @Option(
                            names = "--data",
                            description =
                                    "Block only the data plane, like a firewall that allows only the control connection.")
                    boolean data,
            @Option(names = "--dir", paramLabel = "D", defaultValue = LabControl.FOLDER, description = DIR_HELP)
                    Path dir)
            throws IOException {
        return sendRequest(dir, (data ? "cut-data " : "cut ") + machine);
    }

    @Command(name = "slow", description = "Limit a machine's network bandwidth.", mixinStandardHelpOptions = true)
    int slow(
            @Parameters(paramLabel = "MACHINE", description = MACHINE_HELP) int machine,
            @Mixin RateOption limit,
            @Option(names = "--dir", paramLabel = "D", defaultValue = LabControl.FOLDER, description = DIR_HELP)
                    Path dir)
            throws IOException {
        return sendRequest(dir, "slow " + machine + " " + limit.rate());
    }

    @Command(name = "heal", description = "Reconnect a machine at full speed.", mixinStandardHelpOptions = true)
    int heal(
            @Parameters(paramLabel = "MACHINE", description = MACHINE_HELP) int machine,
            @Option(names = "--dir", paramLabel = "D", defaultValue = LabControl.FOLDER, description = DIR_HELP)
                    Path dir)
            throws IOException {
        return sendRequest(dir, "heal " + machine);
    }

    @Command(name = "add", description = "Add a machine.", mixinStandardHelpOptions = true)
    int add(
            @Option(names = "--dir", paramLabel = "D", defaultValue = LabControl.FOLDER, description = DIR_HELP)
                    Path dir)
            throws IOException {
        return sendRequest(dir, "add 0");
    }

    /** Forwards connections from a Unix socket into the network of the lab machine that runs this command. */
    @Command(name = "relay", hidden = true)
    int relay(@Parameters Path socket) throws IOException, InterruptedException, ExecutionException {
        try (Relay relay = LabCluster.relay(socket)) {
            return ShutdownSignals.firstSignal().get();
        }
    }

    private int sendRequest(Path dir, String request) throws IOException {
        String answer = LabControl.send(dir, request);
        if (!answer.isEmpty()) {
            PrintWriter out = spec.commandLine().getOut();
            out.println(answer);
            out.flush();
        }
        return 0;
    }
}
