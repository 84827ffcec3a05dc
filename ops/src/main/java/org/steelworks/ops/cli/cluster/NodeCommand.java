package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.steelworks.ops.admin.hosts.HealthPort;
import org.steelworks.ops.admin.hosts.Readiness;
import org.steelworks.ops.admin.hosts.ReadinessSocket;
import org.steelworks.ops.admin.join.BindAddress;
import org.steelworks.ops.admin.join.Enrolment;
import org.steelworks.ops.admin.join.Invitation;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.admin.join.LocalSettings;
import org.steelworks.ops.admin.join.RegistryService;
import org.steelworks.ops.cli.client.UserToken;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.FailureMessage;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.NodeLog;
import org.steelworks.ops.node.wiring.JoinedNode;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.node.wiring.NodeFile;
import org.steelworks.ops.node.wiring.ShutdownSignals;
import org.steelworks.ops.platform.machine.CudaDevices;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code steel node}: runs one node of a multi-node cluster in the foreground. */
@Command(
        name = "node",
        description = "Start a cluster node in the foreground. SIGTERM or Ctrl-C shuts it down gracefully.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The file F sets steel.* keys. For example, a node that preprocesses data and streams it to" + " runs:",
            "",
            "  steel {",
            "    node { name = data-2, dir = data-2, host = 127.0.0.1, port = 7702, roles = [data] }",
            "    cluster.seed-nodes = [\"127.0.0.1:7701\"]   # control nodes, such as steel up --join-port 7701",
            "    data.threads = 4",
            "    data.copies = [{of = /corpus, at = /ssd/corpus}]   # local copies of paths that recipes" + " name",
            "  }",
            "",
            "Roles: control runs the job scheduler, the API and the dashboard. gpu runs CPU or GPU"
                    + " workers and needs no shared folder. data streams its shards to runs and preprocesses data,"
                    + " for which it needs the jobs' inputs and outputs at the same paths as all other nodes. A"
                    + " node can have several roles."
        })
public final class NodeCommand implements Callable<Integer> {
    private static final int JOIN_WARNING_SECONDS = 20;

    @Spec
    private CommandSpec spec;

    @Option(names = "--join", paramLabel = "BUNDLE", description = "Join file or invitation, created by steel cert.")
    private Path joinFile;

    @Option(
            names = "--config",
            paramLabel = "F",
            description = "Node settings (HOCON). With --join they are added to those of the join file.")
    private Path configFile;

    @Option(
            names = "--workers",
            paramLabel = "N",
            description = "With --join: number of worker processes (default: one per GPU, otherwise one per CPU core,"
                    + " at most " + UpCommand.MAX_DEFAULT_WORKERS + ").")
    private Integer workers;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "With --join: folder for the node's files (default: steel-NAME).")
    private Path dir;

    @Option(
            names = "--bind",
            paramLabel = "ADDRESS",
            description = "With --join: local address to listen on if other machines reach this one through NAT or"
                    + " published container ports; 0.0.0.0 means all (default: the address in the join file).")
    private String bind;

    @Option(
            names = "--https",
            description = "With --join, on a control node: also serve the API and dashboard to other machines, over"
                    + " HTTPS.")
    private boolean https;

    @Option(
            names = "--log-file",
            paramLabel = "F",
            description = "Write the log to F as JSON lines. The file is rotated at 32 MB, and four older files are"
                    + " kept as F.1 to F.4 (default: standard error).")
    private Path logFile;

    @Option(
            names = "--health-port",
            paramLabel = "P",
            description = "Answer /healthz and /readyz over plain HTTP on this port of the node's address.")
    private Integer healthPort;

    @Mixin
    private InvitationOptions invitationOptions;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        if (joinFile == null && configFile == null) {
            throw new ParameterException(
                    spec.commandLine(), "Missing required option: --join BUNDLE, --config F, or both");
        }
        if (joinFile == null && (workers != null || dir != null || https)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--workers, --dir and --https require --join; with --config F alone, set them in F");
        }
        if (joinFile == null && bind != null) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--bind requires --join; with --config F alone, set steel.node.bind in F");
        }
        if (healthPort != null) {
            CommandFailure.checkRange("--health-port", healthPort, 1, 65_535);
        }
        LocalSettings local = joinFile == null ? LocalSettings.NONE : localSettings(configFile, bind);
        Optional<Invitation> invitation = joinFile == null ? Optional.empty() : Invitation.read(joinFile);
        JoinBundle bundle;
        if (invitation.isPresent()) {
            bundle = enrol(invitation.get(), local);
        } else {
            invitationOptions.requireNone();
            bundle = joinFile == null ? null : JoinBundle.read(joinFile);
        }
        Path file = bundle == null ? requireFile(configFile) : unpack(bundle, local);
        NodeFile settings;
        try {
            settings = NodeFile.read(file, local);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(CommandFailure.USAGE, e.getMessage());
        }
        if (logFile != null) {
            NodeLog.redirectJsonTo(logFile);
        }
        CompletableFuture<Integer> shutdown = ShutdownSignals.firstSignal();
        if (bundle == null) {
            return settings.isControl()
                    ? runControlNode(file, settings, shutdown, node -> {})
                    : runWorkerNode(settings, shutdown);
        }
        try (RegistryService registry = registry(bundle, file, settings)) {
            registry.revoked().thenAccept(reason -> {
                spec.commandLine().getErr().println("This node stops: " + reason);
                spec.commandLine().getErr().flush();
                shutdown.complete(CommandFailure.FAILED);
            });
            return settings.isControl()
                    ? runControlNode(file, settings, shutdown, node -> registry.serve(local.bind(), node::system))
                    : runWorkerNode(settings, shutdown);
        }
    }

    private RegistryService registry(JoinBundle bundle, Path file, NodeFile settings) {
        try {
            return RegistryService.start(bundle, file.getParent(), settings.database());
        } catch (IOException e) {
            throw new CommandFailure(CommandFailure.FAILED, joinFile + ": " + e.getMessage(), e);
        }
    }

    private JoinBundle enrol(Invitation invitation, LocalSettings local) {
        if (https) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--https is for control nodes, and an invitation grants worker roles only");
        }
        if (workers != null) {
            CommandFailure.checkRange("--workers", workers, 0, 1022);
        }
        try {
            Enrolment enrolment = new Enrolment(invitation, invitationOptions.applicant(dir, local.bind()));
            boolean isFirstEnrolment = enrolment.existing().isEmpty();
            JoinBundle bundle = enrolment.enrolIfNeeded();
            if (isFirstEnrolment) {
                Invocation.of(spec).note("Enrolled as " + bundle.node() + " at " + bundle.host() + ".");
            }
            return bundle;
        } catch (IOException e) {
            String reason =
                    e instanceof FileSystemException ? FailureMessage.of(e).text() : e.getMessage();
            throw new CommandFailure(CommandFailure.FAILED, "cannot enrol with " + joinFile + ": " + reason, e);
        }
    }

    private static Path requireFile(Path file) {
        if (!Files.isRegularFile(file)) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND, "settings " + file + ": there is no such file; check the path");
        }
        return file;
    }

    /**
     * Reads the settings that {@code --config} and {@code --bind} add to {@code --join}. Either argument may be null.
     */
    static LocalSettings localSettings(Path file, String bind) throws IOException {
        LocalSettings local;
        try {
            local = (file == null ? LocalSettings.NONE : NodeFile.local(requireFile(file))).withBind(bind);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(CommandFailure.USAGE, e.getMessage(), e);
        }
        String refusal = BindAddress.validationError(local.bind());
        if (!refusal.isEmpty()) {
            throw new CommandFailure(CommandFailure.USAGE, (bind == null ? "steel.node.bind: " : "--bind: ") + refusal);
        }
        return local;
    }

    private Path unpack(JoinBundle bundle, LocalSettings local) throws IOException {
        String refusal = bundle.refusal(Instant.now(), local.bind());
        if (!refusal.isEmpty()) {
            throw new CommandFailure(CommandFailure.FAILED, joinFile + ": " + refusal);
        }
        if (local.bind().isEmpty()) {
            bundle.loopbackProblem()
                    .ifPresent(problem -> spec.commandLine().getErr().println("Warning: " + problem.text()));
        }
        if (https && !bundle.roles().contains("control")) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--https is for a control node, which serves the API and dashboard; " + bundle.node()
                            + " is not a control node");
        }
        return bundle.unpack(dir == null ? Path.of("steel-" + bundle.node()) : dir, workerCount(workers), https);
    }

    /**
     * Returns the number of workers for a joining machine.
     *
     * @param requested the value of {@code --workers}, or null for the default
     */
    static int workerCount(Integer requested) {
        int devices = CudaDevices.detect().names().size();
        return requested != null ? requested : devices > 0 ? devices : UpCommand.defaultWorkers(1);
    }

    private int runControlNode(
            Path file, NodeFile settings, CompletableFuture<Integer> shutdown, Consumer<LocalNode> onStarted)
            throws IOException, InterruptedException, ExecutionException {
        try (LocalNode node = LocalNode.start(settings.options());
                HealthPort unusedPort = openHealthPort(settings, () -> Readiness.of(node.system(), settings.name()));
                ReadinessSocket unused = ReadinessSocket.open(() -> Readiness.of(node.system(), settings.name()))) {
            onStarted.accept(node);
            PrintWriter out = spec.commandLine().getOut();
            out.println("Node    " + settings.description());
            out.println("Cluster " + node.url());
            out.println("Token   " + node.tokenFile());
            if (https) {
                out.println("HTTPS   " + node.externalUrl().orElseThrow());
                out.println("Trust   " + file.resolveSibling(JoinBundle.AUTHORITY_FILE));
            }
            out.flush();
            String notice = joinFile == null ? null : UserToken.save(node.tokenFile());
            if (notice != null) {
                spec.commandLine().getErr().println(notice);
            }
            if (https) {
                Invocation.of(spec)
                        .note("On other machines: steel status --cluster "
                                + node.externalUrl().orElseThrow() + " --ca FILE --token-file FILE, with copies of the"
                                + " two files above.");
            }
            int exitCode = awaitShutdown(shutdown);
            node.suspend(spec.commandLine().getErr()::println);
            return exitCode;
        }
    }

    private int runWorkerNode(NodeFile settings, CompletableFuture<Integer> shutdown)
            throws IOException, InterruptedException, ExecutionException {
        try (JoinedNode node = JoinedNode.start(settings);
                HealthPort unusedPort = openHealthPort(settings, () -> Readiness.of(node.system(), settings.name()));
                ReadinessSocket unused = ReadinessSocket.open(() -> Readiness.of(node.system(), settings.name()))) {
            PrintWriter out = spec.commandLine().getOut();
            out.println("Node    " + settings.description());
            out.flush();
            awaitCluster(node, settings, shutdown);
            int exitCode = awaitShutdown(shutdown);
            if (node.drain()) {
                Invocation.of(spec).note("The workers have left their runs.");
            }
            return exitCode;
        }
    }

    /** Returns null without {@code --health-port}. */
    private HealthPort openHealthPort(NodeFile settings, Supplier<Readiness> readiness) {
        try {
            return healthPort == null
                    ? null
                    : new HealthPort(new InetSocketAddress(settings.bindAddress(), healthPort), readiness);
        } catch (IOException e) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "--health-port " + healthPort + " cannot be opened (" + e.getMessage() + "): choose a free port",
                    e);
        }
    }

    /** Waits until the node has joined the cluster. Prints troubleshooting hints if that takes long. */
    private void awaitCluster(JoinedNode node, NodeFile settings, CompletableFuture<Integer> shutdown)
            throws InterruptedException, ExecutionException {
        PrintWriter err = spec.commandLine().getErr();
        for (int seconds = 1; !node.isMember(); seconds++) {
            try {
                shutdown.get(1, TimeUnit.SECONDS);
                return;
            } catch (TimeoutException e) {
                if (seconds == JOIN_WARNING_SECONDS && node.refusal().isEmpty()) {
                    err.println("No control node has accepted this node for " + JOIN_WARNING_SECONDS + " s. Check that "
                            + settings.seedNodesText()
                            + " is running, that its port and this node's port are open between the two machines, and that"
                            + " both join files come from the same steel cert init. Still trying.");
                    err.flush();
                }
            }
        }
        Invocation.of(spec).note("Joined the cluster.");
    }

    private int awaitShutdown(CompletableFuture<Integer> shutdown) throws InterruptedException, ExecutionException {
        int exitCode = shutdown.get();
        Invocation.of(spec).note("Leaving the cluster; other nodes take over unfinished work.");
        return exitCode;
    }
}
