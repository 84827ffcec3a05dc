package org.steelworks.ops.cli.quickstart;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubData;
import org.steelworks.data.clean.flow.DroppedText;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.tensor.ExclusiveGpu;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.NodeLog;
import org.steelworks.ops.cli.console.StatusLine;
import org.steelworks.ops.cli.data.TextOptions;
import org.steelworks.ops.cli.train.DeviceChoice;
import org.steelworks.ops.node.wiring.ShutdownSignals;
import org.steelworks.ops.platform.machine.CudaDevices;
import org.steelworks.ops.workflow.quickstart.OwnTextRun;
import org.steelworks.ops.workflow.quickstart.OwnTextSpec;
import org.steelworks.ops.workflow.quickstart.QuickstartConsole;
import org.steelworks.ops.workflow.quickstart.QuickstartDevice;
import org.steelworks.ops.workflow.quickstart.QuickstartRun;
import org.steelworks.ops.workflow.quickstart.QuickstartSpec;
import org.steelworks.ops.workflow.text.FittedLine;
import org.steelworks.ops.workflow.train.LocalDevices;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel quickstart}. */
@Command(
        name = "quickstart",
        description = {
            "Train and evaluate a small model, on a bundled corpus or on your own text.",
            "The bundled corpus takes three to four minutes. One worker is killed during training to"
                    + " show recovery."
        },
        mixinStandardHelpOptions = true)
public final class QuickstartCommand implements Callable<Integer> {
    private static final int DEFAULT_MINUTES = 10;

    @Spec
    private CommandSpec spec;

    @Option(
            names = "--in",
            arity = "1..*",
            paramLabel = "PATH",
            converter = DataArguments.PathOrHub.class,
            description = "Your own text: files and folders in any supported format." + DataArguments.HELP)
    private List<Path> in;

    @Option(
            names = "--minutes",
            paramLabel = "M",
            description = "With --in: time budget in minutes, of which 85 to 100 percent is used (default: "
                    + DEFAULT_MINUTES + ").")
    private Integer minutes;

    @Mixin
    private TextOptions texts;

    @Mixin
    private DeviceChoice device;

    @Option(
            names = DroppedText.SKIP_OPTION,
            split = ",",
            paramLabel = "NAME",
            description = "With --in: leave this operator out of the cleaning recipe.")
    private List<String> skippedOperators = new ArrayList<>();

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Output folder (default: quickstart, or my-model with --in).")
    private Path dir;

    @Option(
            names = "--workers",
            paramLabel = "N",
            description = "Number of worker processes (default: 2; with --in, one per GPU or CPU core, at most 8).")
    private Integer workers;

    @Option(
            names = "--kills",
            paramLabel = "K",
            description = "Number of workers to kill during training (default: 1; none with --in).")
    private Integer kills;

    @Option(
            names = "--seed",
            paramLabel = "S",
            description = "Random seed for weight initialization and sample order (default: "
                    + QuickstartSpec.DEFAULT_SEED + ").")
    private Long seed;

    @Option(names = "--resume", description = "Resume an interrupted quickstart.")
    private boolean resume;

    @Option(names = "--port", paramLabel = "P", description = "Port of the dashboard (default: any free port).")
    private int port;

    @Override
    public Integer call() throws Exception {
        try (StatusLine status = Invocation.of(spec).status()) {
            if (in == null) {
                runBundled(new TerminalConsole(status));
            } else {
                runOnOwnText(new TerminalConsole(status));
            }
        } catch (ShutdownSignals.ShutdownRequested interruption) {
            spec.commandLine().getErr().println("Interrupted; continue with --resume");
            return interruption.exitCode();
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(CommandFailure.USAGE, e.getMessage(), e);
        }
        return 0;
    }

    private void runBundled(QuickstartConsole console) throws Exception {
        if (!skippedOperators.isEmpty()) {
            throw new IllegalArgumentException(
                    DroppedText.SKIP_OPTION + " requires --in: it applies only to your own text");
        }
        if (minutes != null) {
            throw new IllegalArgumentException("--minutes requires --in: the bundled quickstart has a fixed length");
        }
        Path folder = dir == null ? Path.of("quickstart") : dir;
        List<GpuBudget> gpus = gpus(folder);
        // A second worker would use the second GPU, which may be a different model, or be locked out of the first.
        int defaultWorkers =
                gpus.size() == 1 && (CudaDevices.detect().names().size() > 1 || ExclusiveGpu.isPresent()) ? 1 : 2;
        QuickstartSpec run = new QuickstartSpec(
                folder, workers == null ? defaultWorkers : workers, kills == null ? 1 : kills, resume, port, seed);
        new QuickstartRun(run, console)
                .withDevice(assignGpus(gpus, run.workers(), console))
                .run();
    }

    private void runOnOwnText(QuickstartConsole console) throws Exception {
        if (kills != null && kills != 0) {
            throw new IllegalArgumentException(
                    "--kills cannot be combined with --in: it applies only to the bundled quickstart");
        }
        for (Path path : in) {
            if (!Files.exists(path) && HubData.fromPath(path).isEmpty()) {
                throw new NoSuchFileException(
                        path + ": there is no such file or folder; check the path given with --in");
            }
        }
        Path folder = dir == null ? Path.of("my-model") : dir;
        List<GpuBudget> gpus = gpus(folder);
        int devices = gpus.isEmpty() ? Runtime.getRuntime().availableProcessors() : gpus.size();
        OwnTextSpec run = new OwnTextSpec(
                DataArguments.local(spec, in, DataPart.Kind.TEXT, folder),
                texts.read(),
                folder,
                OwnTextSpec.minutes(minutes == null ? DEFAULT_MINUTES : minutes),
                workers == null ? Math.min(8, devices) : workers,
                resume,
                port,
                seed);
        new OwnTextRun(run, console)
                .withDevice(assignGpus(gpus, run.workers(), console))
                .withSkippedOperators(skippedOperators)
                .run();
    }

    /** Returns the GPUs to use. If the folder already has a recipe, that recipe's device is kept. */
    private List<GpuBudget> gpus(Path folder) throws IOException {
        Path recipe = folder.resolve("recipe.yaml");
        return LocalDevices.gpus(
                Files.exists(recipe) ? Optional.of(device.requireSame(recipe, "--dir")) : device.requested(),
                spec.commandLine().getErr()::println);
    }

    private static QuickstartDevice assignGpus(List<GpuBudget> gpus, int workers, QuickstartConsole console) {
        QuickstartDevice chosen = QuickstartDevice.of(gpus, workers);
        if (!gpus.isEmpty()) {
            LocalDevices.requireRoomFor(workers);
            console.println(LocalDevices.describe(Math.min(workers, gpus.size()), gpus.get(0), chosen.precision()));
        }
        return chosen;
    }

    private static final class TerminalConsole implements QuickstartConsole {
        private final StatusLine status;

        TerminalConsole(StatusLine status) {
            this.status = status;
        }

        @Override
        public void onNodeStarting(Path node) {
            NodeLog.redirectTo(node);
        }

        @Override
        public void println(String line) {
            status.println(line);
        }

        @Override
        public void progress(String stage, double fraction, FittedLine detail) {
            status.show(() -> new FittedLine()
                    .add(String.format(Locale.ROOT, "%-7s %3.0f %%", stage, 100 * fraction))
                    .add(detail));
        }
    }
}
