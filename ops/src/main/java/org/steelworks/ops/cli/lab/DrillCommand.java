package org.steelworks.ops.cli.lab;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.client.ClusterOptions;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.ConfirmationOption;
import org.steelworks.ops.cli.console.TimeSpan;
import org.steelworks.ops.cli.train.CheckpointCommand;
import org.steelworks.ops.lab.LabControl;
import org.steelworks.ops.lab.drill.FaultKind;
import org.steelworks.ops.lab.drill.InjectedFault;
import org.steelworks.ops.node.process.Signals;
import org.steelworks.ops.platform.machine.LinkRate;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel drill}: injects one fault, and prints the promised and the observed recovery. */
@Command(
        name = "drill",
        description = "Inject one fault, and compare the promised recovery with the observed one.",
        mixinStandardHelpOptions = true,
        subcommands = DrillCampaignCommand.class)
public final class DrillCommand implements Runnable {
    private static final String TARGET_HELP = "A worker such as node-1/w0, or a node. It must run on this machine.";

    /** The option for a fault's duration. */
    static final class DurationOption {
        @Option(
                names = "--for",
                paramLabel = "TIME",
                converter = TimeSpan.Converter.class,
                defaultValue = "10s",
                description = "Duration, such as 10s or 2m (default: ${DEFAULT-VALUE}).")
        private TimeSpan time;
    }

    /** The options that select a lab machine's network link. */
    static final class Link {
        @Parameters(paramLabel = "MACHINE", description = "Lab machine, such as machine-2.")
        private String machine;

        @Option(
                names = "--dir",
                paramLabel = "D",
                defaultValue = LabControl.FOLDER,
                description = "Folder of the lab (default: ${DEFAULT-VALUE}).")
        private Path lab;

        private InjectedFault inject(String request, int machineNumber) throws IOException {
            return InjectedFault.of(
                    () -> LabControl.send(lab, request),
                    () -> LabControl.send(lab, "heal " + machineNumber),
                    "type steel lab heal " + machineNumber);
        }
    }

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(), "Missing command: kill, hang, cut, slow, fill, corrupt or campaign");
    }

    private void printLine(String line) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(line);
        out.flush();
    }

    @Command(name = "kill", description = "Kill a worker, or a node with its workers.", mixinStandardHelpOptions = true)
    int kill(
            @Mixin ClusterOptions cluster,
            @Mixin ConfirmationOption confirmation,
            @Parameters(paramLabel = "NAME", description = TARGET_HELP) String name)
            throws IOException, InterruptedException {
        ApiClient client = cluster.client();
        DrillTarget target = DrillTarget.find(client.status(), name);
        List<ProcessHandle> processes = target.processes();
        confirmation.require(
                name,
                target.isNode()
                        ? "This kills " + name
                                + " and its workers. The node stays down until you or its service start it again"
                        : "This kills the process of " + name);
        DrillWatch watch = watch(client, target, target.isNode() ? FaultKind.KILL_MACHINE : FaultKind.KILL_WORKER);
        Signals.send("KILL", processes);
        return watch.follow();
    }

    @Command(
            name = "hang",
            description = "Pause a worker, or a node with its workers, to simulate a hang.",
            mixinStandardHelpOptions = true)
    int hang(
            @Mixin ClusterOptions cluster,
            @Mixin ConfirmationOption confirmation,
            @Mixin DurationOption duration,
            @Parameters(paramLabel = "NAME", description = TARGET_HELP) String name)
            throws IOException, InterruptedException {
        ApiClient client = cluster.client();
        DrillTarget target = DrillTarget.find(client.status(), name);
        List<ProcessHandle> processes = target.processes();
        confirmation.require(name, "This pauses " + name + " for " + duration.time);
        DrillWatch watch = watch(client, target, FaultKind.HANG_WORKER);
        InjectedFault stopped = InjectedFault.of(
                () -> Signals.send("STOP", processes),
                () -> Signals.send("CONT", processes),
                "kill -CONT the processes " + processes);
        return watch.follow(stopped, duration.time);
    }

    @Command(name = "cut", description = "Disconnect a lab machine from the network.", mixinStandardHelpOptions = true)
    int cut(
            @Mixin ClusterOptions cluster,
            @Mixin ConfirmationOption confirmation,
            @Mixin DurationOption duration,
            @Mixin Link link)
            throws IOException, InterruptedException {
        ApiClient client = cluster.client();
        DrillTarget target = DrillTarget.find(client.status(), link.machine);
        int machine = target.machine();
        confirmation.require(link.machine, "This takes " + link.machine + " off the network for " + duration.time);
        DrillWatch watch = watch(client, target, FaultKind.CUT_MACHINE);
        return watch.follow(link.inject("cut " + machine, machine), duration.time);
    }

    @Command(
            name = "slow",
            description = "Limit the network bandwidth of a lab machine.",
            mixinStandardHelpOptions = true)
    int slow(
            @Mixin ClusterOptions cluster,
            @Mixin ConfirmationOption confirmation,
            @Mixin DurationOption duration,
            @Mixin Link link,
            @Mixin RateOption limit)
            throws IOException, InterruptedException {
        LinkRate rate = limit.rate();
        ApiClient client = cluster.client();
        DrillTarget target = DrillTarget.find(client.status(), link.machine);
        int machine = target.machine();
        confirmation.require(link.machine, "This limits " + link.machine + " to " + rate + " for " + duration.time);
        DrillWatch watch = watch(client, target, FaultKind.SLOW_MACHINE);
        return watch.follow(link.inject("slow " + machine + " " + rate, machine), duration.time);
    }

    /**
     * Starts watching the recovery. Any fault that takes out a control node gets the control-node recovery deadline.
     */
    private DrillWatch watch(ApiClient client, DrillTarget target, FaultKind kind) {
        boolean control = target.control() && kind != FaultKind.SLOW_MACHINE;
        return new DrillWatch(client, target.jobs(), control ? FaultKind.KILL_CONTROL : kind, this::printLine);
    }

    @Command(
            name = "fill",
            description = "Make a run's checkpoint writes fail for a while, as on a full disk.",
            mixinStandardHelpOptions = true)
    int fill(
            @Mixin ConfirmationOption confirmation,
            @Parameters(paramLabel = "RUN", description = "Run folder.") Path run,
            @Option(
                            names = "--for",
                            paramLabel = "TIME",
                            converter = TimeSpan.Converter.class,
                            defaultValue = "30s",
                            description = "Duration, such as 30s or 2m (default: ${DEFAULT-VALUE}).")
                    TimeSpan time)
            throws IOException, InterruptedException {
        Path folder = run.resolve(CheckpointLocation.FOLDER);
        if (!Files.isDirectory(folder)) {
            throw new CommandFailure(CommandFailure.NOT_FOUND, run + " has no folder " + CheckpointLocation.FOLDER);
        }
        confirmation.require(run.toString(), "No checkpoint of " + run + " can be written for " + time);
        Path movedFolder = run.resolve(CheckpointLocation.FOLDER + ".drill");
        long stepsBefore = lines(run);
        try (InjectedFault full = InjectedFault.of(
                () -> Files.move(folder, movedFolder),
                () -> restore(folder, movedFolder),
                "move " + movedFolder + " back to " + folder)) {
            Files.writeString(folder, "steel drill fill put this here, and takes it away again\n");
            TimeUnit.MILLISECONDS.sleep(time.millis());
        }
        long newSteps = lines(run) - stepsBefore;
        printLine("promised: training continues, the job reports what it is waiting for, and the last good"
                + " checkpoint is kept");
        printLine("observed: " + newSteps + " steps meanwhile; steel checkpoint verify " + run
                + " checks the checkpoints");
        return newSteps > 0 ? 0 : CommandFailure.FAILED;
    }

    private static void restore(Path folder, Path movedFolder) throws IOException {
        Files.deleteIfExists(folder);
        Files.move(movedFolder, folder);
    }

    private static long lines(Path run) throws IOException {
        Path metrics = run.resolve("metrics.jsonl");
        if (!Files.exists(metrics)) {
            return 0;
        }
        try (Stream<String> lines = Files.lines(metrics)) {
            return lines.count();
        }
    }

    @Command(
            name = "corrupt",
            description = "Flip one bit of a checkpoint, check that the damage is detected, and restore the bit.",
            mixinStandardHelpOptions = true)
    int corrupt(
            @Mixin ConfirmationOption confirmation,
            @Parameters(paramLabel = "CHECKPOINT", description = "Checkpoint folder.") Path checkpoint)
            throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(checkpoint)) {
            files = all.filter(file -> file.toString().endsWith(".safetensors"))
                    .sorted()
                    .toList();
        }
        if (files.isEmpty()) {
            throw new CommandFailure(CommandFailure.NOT_FOUND, checkpoint + " has no tensor file: is it a checkpoint?");
        }
        confirmation.require(checkpoint.toString(), "This flips a bit of " + checkpoint + " for a moment");
        Path file = files.get(files.size() / 2);
        long offset = Files.size(file) / 2;
        int verifyExitCode;
        try (InjectedFault flipped = InjectedFault.of(
                () -> flipBit(file, offset),
                () -> flipBit(file, offset),
                "flip bit 0 of byte " + offset + " of " + file + " back")) {
            verifyExitCode = new CommandLine(new CheckpointCommand())
                    .setOut(spec.commandLine().getErr())
                    .setErr(spec.commandLine().getErr())
                    .setExecutionExceptionHandler((failure, line, parsed) -> CommandFailure.FAILED)
                    .execute("verify", checkpoint.toString());
        }
        printLine("promised: a damaged checkpoint is never loaded; the previous one is used instead");
        printLine("observed: bit 0 of byte " + offset + " of " + file.getFileName() + " was "
                + (verifyExitCode == 0 ? "NOT found" : "found") + "; the bit is restored");
        return verifyExitCode == 0 ? CommandFailure.FAILED : 0;
    }

    private static void flipBit(Path file, long offset) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(offset);
            int value = bytes.read();
            bytes.seek(offset);
            bytes.write(value ^ 1);
            bytes.getFD().sync();
        }
    }
}
