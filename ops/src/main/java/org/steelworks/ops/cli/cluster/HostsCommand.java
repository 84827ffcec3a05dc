package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.steelworks.data.shard.FileDigest;
import org.steelworks.ops.admin.hosts.Fleet;
import org.steelworks.ops.admin.hosts.Inventory;
import org.steelworks.ops.admin.hosts.Readiness;
import org.steelworks.ops.admin.hosts.ReadinessSocket;
import org.steelworks.ops.admin.hosts.RemoteShell;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel hosts}: manages the machines of a cluster over SSH. */
@Command(
        name = "hosts",
        description = "Check, start, stop and upgrade the machines in an inventory file, over SSH.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(check | start | stop | upgrade | ready)",
        footer = {
            "",
            "hosts.yaml:",
            "  hosts:",
            "    node-1: {address: ops@10.0.0.1}",
            "    gpu-2: {address: ops@10.0.0.2}",
            "",
            "docs/guides/fleets.md describes the other keys, and the systemd unit that start and" + " stop control."
        })
public final class HostsCommand implements Runnable {
    private static final String FILE_HELP = "Inventory file, such as hosts.yaml.";
    private static final String HOSTS_HELP = "Hosts to act on (default: all).";
    /** The length of the name field in a tar header. */
    private static final int NAME_BYTES = 100;

    private static final long POLL_INTERVAL_MS = 250;

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "missing subcommand: check, start, stop, upgrade or ready");
    }

    private void printLine(String line) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(line);
        out.flush();
    }

    @Command(
            name = "check",
            description = "Show which release each machine runs and what it is missing.",
            mixinStandardHelpOptions = true)
    int check(
            @Parameters(paramLabel = "FILE", description = FILE_HELP) Path file,
            @Parameters(paramLabel = "HOST", arity = "0..*", description = HOSTS_HELP) List<String> names)
            throws IOException, InterruptedException {
        Inventory inventory = Inventory.read(file);
        boolean healthy = true;
        for (Map.Entry<String, RemoteShell.Result> host :
                new Fleet(inventory).check(inventory.select(orEmpty(names))).entrySet()) {
            String[] lines = host.getValue().text().strip().split("\n");
            healthy &= host.getValue().succeeded() && lines.length == 1;
            printLine(String.format(Locale.ROOT, "%-20s %s", host.getKey(), lines[0]));
            for (int i = 1; i < lines.length; i++) {
                printLine(" ".repeat(21) + "missing " + lines[i]);
            }
        }
        return healthy ? 0 : CommandFailure.FAILED;
    }

    private static List<String> orEmpty(List<String> names) {
        return names == null ? List.of() : names;
    }

    @Command(name = "start", description = "Start the nodes, one at a time.", mixinStandardHelpOptions = true)
    int start(
            @Parameters(paramLabel = "FILE", description = FILE_HELP) Path file,
            @Parameters(paramLabel = "HOST", arity = "0..*", description = HOSTS_HELP) List<String> names)
            throws IOException {
        return startOrStop(file, names, true);
    }

    @Command(
            name = "stop",
            description = "Stop the nodes, one at a time. Each saves its runs first.",
            mixinStandardHelpOptions = true)
    int stop(
            @Parameters(paramLabel = "FILE", description = FILE_HELP) Path file,
            @Parameters(paramLabel = "HOST", arity = "0..*", description = HOSTS_HELP) List<String> names)
            throws IOException {
        return startOrStop(file, names, false);
    }

    private int startOrStop(Path file, List<String> names, boolean start) throws IOException {
        Inventory inventory = Inventory.read(file);
        return new Fleet(inventory).setRunning(inventory.select(orEmpty(names)), start, this::printLine)
                ? 0
                : CommandFailure.FAILED;
    }

    @Command(
            name = "upgrade",
            description = "Rolling upgrade: install and start a release on one machine at a time. If a node does not"
                    + " rejoin its cluster, its old release is restored and the upgrade stops.",
            mixinStandardHelpOptions = true)
    int upgrade(
            @Parameters(paramLabel = "FILE", description = FILE_HELP) Path file,
            @Parameters(paramLabel = "HOST", arity = "0..*", description = HOSTS_HELP) List<String> names,
            @Option(
                            names = "--archive",
                            required = true,
                            paramLabel = "A",
                            description = "Release archive written by steel dist.")
                    Path archive,
            @Option(
                            names = "--wait",
                            paramLabel = "SECONDS",
                            defaultValue = "300",
                            description = "Seconds that each node may take to join (default: 300).")
                    int seconds)
            throws IOException {
        CommandFailure.checkRange("--wait", seconds, 1, Integer.MAX_VALUE);
        if (!Files.isRegularFile(archive)) {
            throw new CommandFailure(CommandFailure.NOT_FOUND, "there is no file " + archive);
        }
        Inventory inventory = Inventory.read(file);
        boolean succeeded = new Fleet(inventory)
                .upgrade(
                        inventory.select(orEmpty(names)),
                        archive,
                        releaseName(archive),
                        FileDigest.sha256(archive),
                        Duration.ofSeconds(seconds),
                        this::printLine);
        return succeeded ? 0 : CommandFailure.FAILED;
    }

    @Command(
            name = "ready",
            description = "Readiness check, run on the machine itself. Succeeds if the node of this release has joined"
                    + " its cluster, or is waiting for the control nodes to be upgraded.",
            mixinStandardHelpOptions = true)
    int ready(
            @Option(
                            names = "--wait",
                            paramLabel = "SECONDS",
                            description = "Seconds to wait for the node to be ready (default: 0).")
                    int seconds,
            @Option(names = "--started", description = "Succeed as soon as the node runs, with or without a cluster.")
                    boolean started)
            throws IOException, InterruptedException {
        Readiness.State requiredState = started ? Readiness.State.OUTSIDE : Readiness.State.WAITING;
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        Readiness readiness = ReadinessSocket.query();
        while (!readiness.hasReached(requiredState) && deadlineNs - System.nanoTime() > 0) {
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
            readiness = ReadinessSocket.query();
        }
        printLine(readiness.detail());
        return readiness.hasReached(requiredState) ? 0 : CommandFailure.FAILED;
    }

    /** Returns the archive's top-level folder, taken from the name of its first entry. */
    private static String releaseName(Path archive) throws IOException {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(archive))) {
            String name = new String(in.readNBytes(NAME_BYTES), StandardCharsets.UTF_8).replaceFirst("(?s)[/\0].*", "");
            if (name.matches("steelworks-[A-Za-z0-9._-]+")) {
                return name;
            }
        } catch (ZipException e) {
            // not a gzip file; reported below
        }
        throw new CommandFailure(CommandFailure.USAGE, archive + " is not an archive written by steel dist");
    }
}
