package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.lab.bench.DataComparison;
import org.steelworks.ops.lab.bench.TemporaryFolder;
import org.steelworks.ops.lab.bench.TorchBaseline;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The options and runner that all benchmarks share. Runs a benchmark in a temporary folder, and adds the machine's
 * details to its report.
 */
final class BenchRunner {
    private static final int DEFAULT_PAIRS = 5;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(names = "--baseline", description = "Also run the baseline, alternating with Steelworks.")
    private boolean baseline;

    @Option(
            names = "--python",
            paramLabel = "PYTHON",
            description = "Python interpreter with the packages of bench/requirements.txt (default: ${DEFAULT-VALUE}).")
    private String python = "python3";

    @Option(
            names = "--script",
            paramLabel = "FILE",
            description = "Baseline script (default: the one in bench/ of this checkout).")
    private Path script;

    @Option(
            names = "--pairs",
            paramLabel = "N",
            description = "Number of repetitions. The median is reported (default: 5; 1 for sft --model).")
    private Integer pairs;

    @Option(names = "--json", description = "Print JSON.")
    private boolean json;

    /** A benchmark that runs in a temporary folder and returns its report. */
    interface Measurement {
        ObjectNode run(Path folder) throws IOException;
    }

    static Path home() {
        return Path.of(System.getProperty("steel.home", ".")).toAbsolutePath();
    }

    int pairs() {
        return pairs(DEFAULT_PAIRS);
    }

    int pairs(int defaultPairs) {
        return pairs == null ? defaultPairs : pairs;
    }

    /** Returns the PyTorch baseline, or null without {@code --baseline}. */
    TorchBaseline torch() {
        return baseline ? new TorchBaseline(python, script("torch_baseline.py")) : null;
    }

    /** Returns the baseline for tools that load an exported model, or null without {@code --baseline}. */
    TorchBaseline modelBaseline() {
        return baseline ? new TorchBaseline(python, script("model_baseline.py")) : null;
    }

    /**
     * Returns the transformers baseline if it is installed, even without {@code --baseline}. Otherwise returns null, or
     * fails if {@code --baseline} was given.
     */
    TorchBaseline transformers() throws IOException {
        Path file = script("model_baseline.py");
        if (baseline || Files.isReadable(file)) {
            TorchBaseline modelBaseline = new TorchBaseline(python, file);
            try (TemporaryFolder folder = TemporaryFolder.create()) {
                if (modelBaseline.hasTransformers(folder.path())) {
                    return modelBaseline;
                }
            }
        }
        String missing = python
                + " has no transformers: pip install torch==2.7.1 transformers==5.27.1, or name another interpreter with --python";
        if (baseline) {
            throw new CommandFailure(CommandFailure.USAGE, missing);
        }
        progress("The baseline is skipped, because " + missing);
        return null;
    }

    DataComparison.Tools dataTools() {
        return new DataComparison.Tools(home().resolve("steel"), baseline ? python : null, script("data_baseline.py"));
    }

    private Path script(String name) {
        return (script != null ? script : home().resolve("bench").resolve(name)).toAbsolutePath();
    }

    int measure(TorchBaseline torch, Measurement measurement) throws IOException {
        if (pairs() < 1) {
            throw new CommandFailure(CommandFailure.USAGE, "--pairs " + pairs + ": give at least 1");
        }
        try (TemporaryFolder folder = TemporaryFolder.create()) {
            String version = torch == null ? null : torch.version(folder.path());
            ObjectNode report = measurement.run(folder.path());
            report.set("machine", BenchMachine.read().toJson());
            if (version != null) {
                report.put("torch", version);
            }
            if (json) {
                spec.commandLine().getOut().println(report.toPrettyString());
            } else {
                BenchReport.print(report, spec.commandLine().getOut());
            }
        }
        return 0;
    }

    void progress(String line) {
        Invocation.of(spec).note(line);
    }
}
