package org.steelworks.ops.cli.recipe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.finetune.row.ReportLine;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.tensor.GpuProbe;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.node.wiring.RecipeFiles;
import org.steelworks.ops.platform.machine.LinkRate;
import org.steelworks.ops.run.data.ShardCheck;
import org.steelworks.ops.run.data.SourceEpochs;
import org.steelworks.ops.run.finetune.ExampleCount;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.WorkerLayout;
import org.steelworks.ops.run.tokens.RunTokens;
import org.steelworks.ops.run.tokens.TokenDescription;
import org.steelworks.ops.workflow.plan.MemoryCheck;
import org.steelworks.ops.workflow.plan.PlanReport;
import org.steelworks.ops.workflow.plan.PlanText;
import org.steelworks.ops.workflow.plan.RunEstimator;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** {@code steel plan}: estimates the resources that a recipe needs, without running it. */
@Command(
        name = "plan",
        description = {
            "Estimate the parameters, memory, disk space and time of a training recipe.",
            "Exits with code 2 if files that the recipe names are missing, and with 1 if it does not fit"
                    + " this machine."
        },
        mixinStandardHelpOptions = true)
public final class PlanCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private RecipeOptions recipe;

    @Option(
            names = "--workers",
            paramLabel = "N",
            description = "Number of workers (default: the recipe's maximum, at most the number of CPU cores).")
    private Integer workers;

    @Option(
            names = "--machines",
            paramLabel = "M",
            description = "Number of machines like this one that the workers are spread over"
                    + " (default: ${DEFAULT-VALUE}).")
    private int machines = 1;

    @Option(
            names = "--link",
            paramLabel = "RATE",
            converter = LinkRateConverter.class,
            description =
                    "Network bandwidth per machine, such as 1Gbit, 25Gbit or 400Mbit (default: ${DEFAULT-VALUE}).")
    private LinkRate link = LinkRate.of("10Gbit");

    @Option(names = "--lab", description = "The machines are those of steel lab, so they share this machine's CPUs.")
    private boolean lab;

    @Option(
            names = "--gpu-memory",
            converter = GibConverter.class,
            paramLabel = "GiB",
            description = "Memory of one GPU, such as 80 or 80GiB (default: that of this machine's first GPU).")
    private Double gpuMemory;

    @Option(
            names = "--host-memory",
            converter = GibConverter.class,
            paramLabel = "GiB",
            description = "Memory of one machine in the plan for one machine fewer (default: that of this machine).")
    private Double hostMemory;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Folder of a fine-tuning run that has started, from which the number of examples is read.")
    private Path dir;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        Recipe resolved = dir == null ? recipe.read() : RecipeOptions.forResume(recipe.read(dir), dir);
        if (!(resolved.spec() instanceof RunSpec.Training run)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    recipe.file() + ": a recipe of kind "
                            + resolved.spec().kind().key() + " trains nothing");
        }
        ShardCheck.require(resolved, dir);
        int workerCount = workers != null
                ? workers
                : Math.max(
                        run.cluster().minWorkers(),
                        Math.min(
                                run.cluster().maxWorkers(), Runtime.getRuntime().availableProcessors()));
        if (machines < 1 || machines > workerCount) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--machines " + machines + ": " + workerCount + " workers can be on 1 to " + workerCount
                            + " machines; --workers says how many there are in all");
        }
        if (gpuMemory != null && !(gpuMemory > 0)) {
            throw new CommandFailure(CommandFailure.USAGE, "--gpu-memory must be a positive number of GiB, such as 80");
        }
        if (hostMemory != null && !(hostMemory > 0)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--host-memory must be a positive number of GiB, such as 512");
        }
        if (hostMemory != null && machines == 1) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--host-memory applies to the plan for one machine fewer; set --machines to 2 or more");
        }
        WorkerLayout layout = new WorkerLayout(workerCount, machines, lab);
        if (dir != null && !Files.isDirectory(dir.resolve(TuningRun.FOLDER))) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    "--dir " + dir + ": there is no folder " + TuningRun.FOLDER
                            + " in it, so no fine-tuning run has started there; omit --dir, or correct it");
        }
        S3Arguments.fetchForPreview(spec, run);
        HubRecipes.downloadData(spec, resolved, dir);
        run = dir == null ? ExampleCount.withEstimatedSteps(run) : TuningRun.read(run, dir);
        // Fine-tuning estimates depend on the examples' lengths in tokens, and pretraining compares the tokenizers.
        HubRecipes.downloadTokenizer(spec, resolved);
        TokenDescription tokens = new ShardCheck(resolved, dir).tokens() instanceof RunTokens.FromShards found
                ? found.description()
                : null;
        Workload workload =
                dir == null ? Workload.of(run) : Workload.of(run).withArithmetic(TuningRun.firstArithmetic(run, dir));
        Optional<GpuBudget> gpu = run.train().device() == TrainSpec.Device.CUDA ? gpu() : Optional.empty();
        boolean encoded = dir != null && run.kind().isFineTuning() && run.fork() == null;
        SourceEpochs epochs = encoded ? TuningRun.passes(run, dir) : RecipeEpochs.of(resolved, workload);
        PlanReport plan = new RunEstimator(layout, link, gpu, hostMemory)
                .estimate(run.withSteps(workload.steps()), workload, epochs, tokens);
        if (json) {
            spec.commandLine().getOut().println(Mappers.JSON.valueToTree(plan).toPrettyString());
        } else {
            PlanText.print(spec.commandLine().getOut(), plan, epochs.lines());
        }
        ReportLine.print(epochs.warnings()).forEach(spec.commandLine().getErr()::println);
        RecipeWarnings.printEndTokenWarning(resolved, spec.commandLine().getErr());
        RecipeWarnings.print(
                resolved,
                RecipeWarnings.localCpus(resolved, workerCount, lab ? 1 : machines),
                spec.commandLine().getErr());
        List<RecipeFiles.Missing> missing = RecipeFiles.missing(resolved);
        missing.forEach(each -> spec.commandLine().getErr().println(each.problem()));
        MemoryCheck memory = MemoryCheck.of(plan, run, workload, layout, gpu);
        memory.shortages().forEach(shortage -> spec.commandLine().getErr().println("does not fit: " + shortage));
        memory.warnings().forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
        if (!missing.isEmpty()) {
            return CommandFailure.USAGE;
        }
        return memory.shortages().isEmpty() ? 0 : CommandFailure.FAILED;
    }

    /** Parses a number of GiB, or a size with a unit. Vendors write GB for GiB of memory. */
    static final class GibConverter implements ITypeConverter<Double> {
        private static final Pattern SIZE = Pattern.compile("(?i)(.*?) ?(?:([MGT])(?:i?B)?)?");

        @Override
        public Double convert(String text) {
            Matcher size = SIZE.matcher(text);
            try {
                String unit =
                        size.matches() && size.group(2) != null ? size.group(2).toUpperCase(Locale.ROOT) : "G";
                return Math.scalb(
                        Double.parseDouble(size.matches() ? size.group(1) : text), 10 * ("MGT".indexOf(unit) - 1));
            } catch (NumberFormatException e) {
                throw new TypeConversionException(
                        "'" + text + "' is not a size: write one such as 80, 80GiB or 512MiB");
            }
        }
    }

    /** Parses a link rate, and reports the expected format if it is invalid. */
    static final class LinkRateConverter implements ITypeConverter<LinkRate> {
        @Override
        public LinkRate convert(String text) {
            try {
                return LinkRate.of(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }

    private Optional<GpuBudget> gpu() {
        return gpuMemory == null ? GpuProbe.find() : Optional.of(GpuBudget.ofSize((long) (gpuMemory * (1L << 30))));
    }
}
