package org.steelworks.ops.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.ops.drill.FaultKind;
import org.steelworks.ops.process.Signals;
import org.steelworks.ops.process.WorkerProcesses;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel drill}: breaks something on purpose and says what was promised and what came of it. */
@Command(
        name = "drill",
        description = "Break one thing on purpose, and see what was promised beside what comes of it.",
        mixinStandardHelpOptions = true,
        subcommands = DrillCampaignCommand.class,
        footer = {
            "",
            "  steel drill kill node-1/w0          # a worker of this machine; steel status lists them",
            "  steel drill hang node-1/w0 --for 10s",
            "  steel drill fill runs/mine          # its checkpoints cannot be written for a while",
            "  steel drill corrupt runs/mine/checkpoints/step-100",
            "  steel drill campaign --for 10m      # many faults at random, in a lab of its own",
            "",
            "A machine of a lab is killed, cut off or slowed down with steel lab."
        })
final class DrillCommand implements Runnable {
    private static final int PATIENCE_S = 180;

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command: kill, hang, fill, corrupt or campaign");
    }

    private void say(String line) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(line);
        out.flush();
    }

    @Command(name = "kill", description = "End a worker's process at once.", mixinStandardHelpOptions = true)
    int kill(
            @Mixin ClusterOptions cluster,
            @Mixin Confirmed confirmed,
            @Parameters(paramLabel = "WORKER", description = "Such as node-1/w0; it must run on this machine.")
                    String worker)
            throws IOException, InterruptedException {
        ApiClient client = cluster.client();
        JsonNode found = worker(client, worker);
        confirmed.require(worker, "This ends the process of " + worker);
        Watch watch = new Watch(client, found.path("job").asText(""));
        Signals.send("KILL", process(found).pid());
        return watch.tell(FaultKind.KILL_WORKER);
    }

    @Command(name = "hang", description = "Let a worker's process stand still.", mixinStandardHelpOptions = true)
    int hang(
            @Mixin ClusterOptions cluster,
            @Mixin Confirmed confirmed,
            @Parameters(paramLabel = "WORKER", description = "Such as node-1/w0; it must run on this machine.")
                    String worker,
            @Option(
                            names = "--for",
                            paramLabel = "TIME",
                            converter = TimeSpan.Converter.class,
                            defaultValue = "10s",
                            description = "How long, such as 10s or 2m (default: ${DEFAULT-VALUE}).")
                    TimeSpan time)
            throws IOException, InterruptedException {
        ApiClient client = cluster.client();
        JsonNode found = worker(client, worker);
        confirmed.require(worker, "This stops the process of " + worker + " for " + time);
        ProcessHandle process = process(found);
        Watch watch = new Watch(client, found.path("job").asText(""));
        Signals.send("STOP", process.pid());
        Thread undo = new Thread(() -> goOn(process));
        Runtime.getRuntime().addShutdownHook(undo);
        try {
            int exitCode = watch.tell(FaultKind.HANG_WORKER);
            TimeUnit.MILLISECONDS.sleep(Math.max(0, time.millis() - watch.elapsedMs()));
            return exitCode;
        } finally {
            goOn(process);
            Runtime.getRuntime().removeShutdownHook(undo);
        }
    }

    private static void goOn(ProcessHandle process) {
        try {
            Signals.send("CONT", process.pid());
        } catch (IOException e) {
            System.err.println("process " + process.pid() + " still stands still: kill -CONT it; " + e.getMessage());
        }
    }

    @Command(
            name = "fill",
            description = "Let the checkpoints of a run fail for a while, as on a full disk.",
            mixinStandardHelpOptions = true)
    int fill(
            @Mixin Confirmed confirmed,
            @Parameters(paramLabel = "RUN", description = "Folder of the run.") Path run,
            @Option(
                            names = "--for",
                            paramLabel = "TIME",
                            converter = TimeSpan.Converter.class,
                            defaultValue = "30s",
                            description = "How long, such as 30s or 2m (default: ${DEFAULT-VALUE}).")
                    TimeSpan time)
            throws IOException, InterruptedException {
        Path folder = run.resolve(CheckpointLocation.FOLDER);
        if (!Files.isDirectory(folder)) {
            throw new CommandFailure(CommandFailure.NOT_FOUND, run + " has no folder " + CheckpointLocation.FOLDER);
        }
        confirmed.require(run.toString(), "No checkpoint of " + run + " can be written for " + time);
        Path aside = run.resolve(CheckpointLocation.FOLDER + ".drill");
        long before = lines(run);
        Thread undo = new Thread(() -> putBack(folder, aside));
        Runtime.getRuntime().addShutdownHook(undo);
        try {
            Files.move(folder, aside);
            Files.writeString(folder, "steel drill fill put this here, and takes it away again\n");
            TimeUnit.MILLISECONDS.sleep(time.millis());
        } finally {
            putBack(folder, aside);
            Runtime.getRuntime().removeShutdownHook(undo);
        }
        long made = lines(run) - before;
        say("promised: training goes on, the job says what it waits for, and the last good checkpoint stays");
        say("observed: " + made + " steps meanwhile; steel checkpoint verify " + run + " looks at the checkpoints");
        return made > 0 ? 0 : CommandFailure.FAILED;
    }

    private static void putBack(Path folder, Path aside) {
        try {
            if (Files.isDirectory(aside)) {
                Files.deleteIfExists(folder);
                Files.move(aside, folder);
            }
        } catch (IOException e) {
            System.err.println("move " + aside + " back to " + folder + ": " + e.getMessage());
        }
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
            description = "Flip one bit of a checkpoint, see whether it is found, and flip it back.",
            mixinStandardHelpOptions = true)
    int corrupt(
            @Mixin Confirmed confirmed,
            @Parameters(paramLabel = "CHECKPOINT", description = "Folder of one checkpoint.") Path checkpoint)
            throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(checkpoint)) {
            files = all.filter(file -> file.toString().endsWith(".safetensors"))
                    .sorted()
                    .toList();
        }
        if (files.isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND, checkpoint + " has no file of tensors: is it a checkpoint?");
        }
        confirmed.require(checkpoint.toString(), "This flips a bit of " + checkpoint + " for a moment");
        Path file = files.get(files.size() / 2);
        long at = Files.size(file) / 2;
        flip(file, at);
        Thread undo = new Thread(() -> flipBack(file, at));
        Runtime.getRuntime().addShutdownHook(undo);
        int verified;
        try {
            verified = new CommandLine(new CheckpointCommand())
                    .setOut(spec.commandLine().getErr())
                    .setErr(spec.commandLine().getErr())
                    .setExecutionExceptionHandler((failure, line, parsed) -> CommandFailure.FAILED)
                    .execute("verify", checkpoint.toString());
        } finally {
            flip(file, at);
            Runtime.getRuntime().removeShutdownHook(undo);
        }
        say("promised: a damaged checkpoint is never loaded; the one before takes its place");
        say("observed: bit 0 of byte " + at + " of " + file.getFileName() + " was "
                + (verified == 0 ? "NOT found" : "found") + "; it is as before again");
        return verified == 0 ? CommandFailure.FAILED : 0;
    }

    private static void flip(Path file, long at) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(at);
            int value = bytes.read();
            bytes.seek(at);
            bytes.write(value ^ 1);
            bytes.getFD().sync();
        }
    }

    private static void flipBack(Path file, long at) {
        try {
            flip(file, at);
        } catch (IOException e) {
            System.err.println("bit 0 of byte " + at + " of " + file + " is still flipped: " + e.getMessage());
        }
    }

    private static JsonNode worker(ApiClient client, String name) {
        for (JsonNode worker : client.status().path("workers")) {
            if (worker.path("id").asText().equals(name)) {
                return worker;
            }
        }
        throw new CommandFailure(
                CommandFailure.NOT_FOUND, "there is no worker '" + name + "'; steel status lists them");
    }

    private static ProcessHandle process(JsonNode worker) {
        return ProcessHandle.of(worker.path("pid").asLong(-1))
                .filter(WorkerProcesses::isOne)
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.NOT_FOUND,
                        "worker " + worker.path("id").asText()
                                + " does not run on this machine: type the command on that of "
                                + worker.path("node").asText()));
    }

    /** How a job goes on behind a fault. */
    private final class Watch {
        private final ApiClient client;
        private final String job;
        private final long generation;
        private final long beganNs;

        private Watch(ApiClient client, String job) {
            this.client = client;
            this.job = job;
            this.generation =
                    job.isEmpty() ? 0 : client.job(job).path("generation").asLong();
            this.beganNs = System.nanoTime();
        }

        private long elapsedMs() {
            return (System.nanoTime() - beganNs) / 1_000_000;
        }

        private int tell(FaultKind kind) throws InterruptedException {
            if (job.isEmpty()) {
                say("observed: the worker had no job; it is started again by itself");
                return 0;
            }
            say(String.format(Locale.ROOT, "promised: %s, within %.0f s", kind.promise(), kind.promisedSeconds()));
            while (elapsedMs() < PATIENCE_S * 1000L) {
                JsonNode now = client.job(job);
                if (now.path("generation").asLong() > generation) {
                    say(String.format(
                            Locale.ROOT,
                            "observed: step %d of job %s after %.2f s, with %d workers",
                            now.path("step").asLong(),
                            job,
                            elapsedMs() / 1e3,
                            now.path("workers").asInt()));
                    return elapsedMs() <= 1000 * kind.promisedSeconds() ? 0 : CommandFailure.FAILED;
                }
                TimeUnit.MILLISECONDS.sleep(20);
            }
            say("observed: no step within " + PATIENCE_S + " s; steel job " + job + " says why");
            return CommandFailure.FAILED;
        }
    }
}
