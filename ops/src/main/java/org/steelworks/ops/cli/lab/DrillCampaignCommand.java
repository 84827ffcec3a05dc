package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointHash;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.client.UserToken;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.TimeSpan;
import org.steelworks.ops.lab.LabCluster;
import org.steelworks.ops.lab.drill.Campaign;
import org.steelworks.ops.lab.drill.CampaignReport;
import org.steelworks.ops.lab.drill.CpuCategory;
import org.steelworks.ops.lab.drill.CpuProfile;
import org.steelworks.ops.lab.drill.DrillRun;
import org.steelworks.ops.lab.drill.Fault;
import org.steelworks.ops.lab.drill.FaultOutcome;
import org.steelworks.ops.lab.drill.FaultPlan;
import org.steelworks.ops.lab.drill.StepClock;
import org.steelworks.ops.lab.drill.TimeBudget;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code steel drill campaign}: injects random faults into a lab run, and compares its hash with a fault-free run's.
 */
@Command(
        name = "campaign",
        description = "Chaos test: inject random faults into a training run in a new lab, and check that the result"
                + " is bit-identical to that of a run without faults. Needs root.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Workers are killed and paused. Machines are killed, disconnected and slowed down, including"
                    + " the one that runs the job scheduler. The number of workers changes. With three or more"
                    + " machines, some losses come in bursts that take down all worker machines, 2 to 12 s apart."
                    + " The same seed gives the same faults."
        })
final class DrillCampaignCommand implements Callable<Integer> {
    private static final int RECOVERY_TIMEOUT_S = 180;
    private static final int STARTUP_TIMEOUT_S = 180;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--mtbf",
            paramLabel = "TIME",
            converter = TimeSpan.Converter.class,
            defaultValue = "15s",
            description = "Mean time between faults (default: ${DEFAULT-VALUE}).")
    private TimeSpan meanTimeBetweenFaults;

    @Option(
            names = "--for",
            paramLabel = "TIME",
            converter = TimeSpan.Converter.class,
            defaultValue = "10m",
            description = "Duration of the campaign (default: ${DEFAULT-VALUE}).")
    private TimeSpan time;

    @Option(
            names = "--warm-up",
            paramLabel = "TIME",
            converter = TimeSpan.Converter.class,
            defaultValue = "60s",
            description = "Training time before the fault-free steps are timed and the faults begin"
                    + " (default: ${DEFAULT-VALUE}).")
    private TimeSpan warmUp;

    @Option(
            names = "--seed",
            paramLabel = "S",
            defaultValue = "1",
            description = "Random seed for the faults (default: ${DEFAULT-VALUE}).")
    private long seed;

    @Option(
            names = "--machines",
            paramLabel = "N",
            defaultValue = "3",
            description = "Number of machines, each with one worker (default: ${DEFAULT-VALUE}).")
    private int machines;

    @Option(
            names = "--dir",
            paramLabel = "D",
            defaultValue = "steel-drill",
            description = "Folder for the lab and the report (default: ${DEFAULT-VALUE}).")
    private Path dir;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (machines < 2 || machines > 32) {
            throw new CommandFailure(CommandFailure.USAGE, "--machines " + machines + ": give 2 to 32");
        }
        if (Files.exists(dir)) {
            throw new CommandFailure(
                    CommandFailure.FAILED, dir + " already exists: delete it, or name another folder with --dir");
        }
        PrintWriter err = spec.commandLine().getErr();
        List<Fault> plan = FaultPlan.of(seed, meanTimeBetweenFaults.seconds(), time.seconds(), machines);
        Files.createDirectories(dir);
        FaultedRun run = runInLab(plan, err);
        err.println("Training the same " + run.steps() + " steps without faults");
        err.flush();
        CampaignReport report = report(run);
        report.write(dir);
        spec.commandLine().getOut().println(dir.resolve("campaign.html"));
        err.println((report.exact() ? "Exact" : "NOT EXACT") + ": " + plan.size()
                + (plan.size() == 1 ? " fault, " : " faults, ") + report.steps() + " steps, effective time "
                + Math.round(100 * report.time().goodput()) + " %");
        return report.exact() ? 0 : CommandFailure.FAILED;
    }

    private record FaultedRun(Path dir, Path recipe, long steps, Outcome outcome) {}

    /** Runs the campaign, then shuts the lab down to free the CPUs for the reference run. */
    private FaultedRun runInLab(List<Fault> plan, PrintWriter err) throws IOException, InterruptedException {
        try (LabCluster lab = new LabCluster(dir.resolve("lab"), LabCommand.launcher(), 1)) {
            for (int i = 0; i < machines; i++) {
                lab.add();
            }
            await("the first machine answers", lab::isServing);
            int port = freePort();
            lab.serve(port);
            ApiClient client = new ApiClient(URI.create("http://127.0.0.1:" + port), UserToken.find(lab.tokenFile()));
            Path recipe = DrillRun.write(lab.folder(1).resolve("drill"));
            String job = submit(client, recipe);
            Path run = lab.stateDir().resolve("jobs").resolve(job);
            StepClock steps = new StepClock(run);
            Campaign campaign = new Campaign(lab, steps, count -> scale(client, job, count), line -> {
                err.println(line);
                err.flush();
            });
            int workers = Math.min(machines, DrillRun.MAX_WORKERS);
            await(workers + " workers train", () -> {
                steps.poll(campaign.now());
                return !steps.steps().isEmpty()
                        && steps.steps().get(steps.steps().size() - 1).workers() == workers;
            });
            err.println("Timing fault-free steps with 1 to " + workers + " workers, after a warm-up of " + warmUp);
            err.flush();
            campaign.pollUntil(campaign.now() + warmUp.seconds());
            double warmUpEnd = campaign.now();
            campaign.calibrate(workers, RECOVERY_TIMEOUT_S);
            Outcome outcome = injectFaults(lab, campaign, plan, steps, warmUpEnd);
            stop(client, job);
            steps.poll(campaign.now());
            return new FaultedRun(run, recipe, steps.lastStep(), outcome);
        }
    }

    private record Outcome(List<FaultOutcome> faults, TimeBudget time, Map<CpuCategory, Double> cpuSeconds) {}

    /** @param warmUpEnd the campaign time at which the warm-up ended, in seconds */
    private Outcome injectFaults(LabCluster lab, Campaign campaign, List<Fault> plan, StepClock steps, double warmUpEnd)
            throws IOException, InterruptedException {
        try (CpuProfile profile = new CpuProfile(lab::processes)) {
            double from = campaign.now();
            List<FaultOutcome> faults = campaign.run(plan, RECOVERY_TIMEOUT_S);
            campaign.pollUntil(from + time.seconds());
            return new Outcome(
                    faults, TimeBudget.of(steps.steps(), warmUpEnd, from, campaign.now(), faults), profile.seconds());
        }
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }

    /** A condition whose check may throw while machines are starting. */
    private interface Condition {
        boolean holds() throws IOException;
    }

    private static void await(String description, Condition condition) throws IOException, InterruptedException {
        long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(STARTUP_TIMEOUT_S);
        String lastError = "";
        while (true) {
            try {
                if (condition.holds()) {
                    return;
                }
            } catch (CommandFailure failure) {
                lastError = failure.getMessage() + "; ";
            }
            if (System.nanoTime() > endNs) {
                throw new CommandFailure(
                        CommandFailure.FAILED,
                        "not within " + STARTUP_TIMEOUT_S + " s: " + description + "; " + lastError
                                + "see the logs in the lab's folder");
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
    }

    private static String submit(ApiClient client, Path recipe) throws IOException, InterruptedException {
        ObjectNode body = JsonNodeFactory.instance.objectNode().put("recipe", recipe.toString());
        String[] job = new String[1];
        await("the cluster accepts a job", () -> {
            job[0] = client.submit(body, "drill").path("id").asText();
            return true;
        });
        return job[0];
    }

    private static boolean scale(ApiClient client, String job, int workers) {
        try {
            client.change(job, "scale", JsonNodeFactory.instance.objectNode().put("workers", workers));
            return true;
        } catch (CommandFailure unreachable) {
            return false;
        }
    }

    private static void stop(ApiClient client, String job) throws IOException, InterruptedException {
        await("the job stops", () -> {
            String state = client.job(job).path("state").asText();
            if (state.equals("running") || state.equals("starting")) {
                client.change(job, "stop", JsonNodeFactory.instance.objectNode());
            }
            return state.equals("stopped");
        });
    }

    /** Trains a fault-free single-worker run of the same length, and builds the report that compares the two. */
    private CampaignReport report(FaultedRun faultedRun) throws IOException {
        Path run = faultedRun.dir();
        long lastStep = faultedRun.steps();
        Outcome outcome = faultedRun.outcome();
        Path referenceDir = dir.resolve("calm");
        List<String> command = new ArrayList<>(LabCommand.launcher());
        command.addAll(
                List.of("train", faultedRun.recipe().toString(), "--dir", referenceDir.toString(), "--workers", "1"));
        command.addAll(List.of("--set", "train.steps=" + lastStep));
        ChildProcess train = ChildProcess.start(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("calm.log").toFile()));
        if (train.waitFor() != 0) {
            throw new CommandFailure(CommandFailure.FAILED, "the reference run failed: see " + dir.resolve("calm.log"));
        }
        boolean sameLedger = Files.mismatch(run.resolve("ledger.jsonl"), referenceDir.resolve("ledger.jsonl")) == -1;
        return new CampaignReport(
                seed,
                meanTimeBetweenFaults.seconds(),
                lastStep,
                outcome.faults(),
                outcome.time(),
                outcome.cpuSeconds(),
                hash(run, lastStep),
                hash(referenceDir, lastStep),
                sameLedger);
    }

    private static String hash(Path run, long step) throws IOException {
        return CheckpointHash.ofState(new CheckpointCatalog(new DirectoryStore(run.resolve("checkpoints"))).open(step));
    }
}
