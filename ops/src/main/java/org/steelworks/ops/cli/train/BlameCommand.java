package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.cli.console.ReplayProgress;
import org.steelworks.ops.cli.console.SampleText;
import org.steelworks.ops.run.curves.RunSeries;
import org.steelworks.ops.run.history.Blame;
import org.steelworks.ops.run.history.SpikeRule;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.ops.workflow.text.ShellArgument;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel blame}: lists a run's loss spikes, and finds the samples that caused one. */
@Command(
        name = "blame",
        description = {
            "Find the data that caused a loss spike.",
            "Without --step, list the spikes in loss and gradient norm. With it, replay that step and rank its samples"
                    + " by loss. The tokens with the highest loss are between ⟦ and ⟧."
        },
        mixinStandardHelpOptions = true)
public final class BlameCommand implements Callable<Integer> {

    /** The minimum increase that counts as a spike, as a fraction of the baseline. */
    private static final double LOSS_SPIKE_THRESHOLD = 0.02;

    private static final double GRAD_NORM_SPIKE_THRESHOLD = 0.5;

    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "RUN", description = "Run folder.")
    private Path dir;

    @Option(names = "--step", paramLabel = "N", description = "The step to examine.")
    private Long step;

    @Option(
            names = "--samples",
            paramLabel = "N",
            description = "Number of samples whose text is printed (default: ${DEFAULT-VALUE}).")
    private int samplesToPrint = 3;

    @Option(names = "--json", description = "Print JSON, with all samples.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        if (step == null) {
            printSpikes(out);
            return 0;
        }
        Blame blame;
        try (RecordedRun run = RecordedRun.open(dir);
                ReplayProgress progress = new ReplayProgress(spec, "replaying")) {
            blame = Blame.of(run, step, progress);
        }
        if (json) {
            out.println(json(blame).toPrettyString());
        } else {
            print(out, blame);
        }
        return 0;
    }

    private void printSpikes(PrintWriter out) throws IOException {
        Path metrics = dir.resolve("metrics.jsonl");
        if (!Files.isRegularFile(metrics)) {
            throw new NoSuchFileException(metrics + ": there is no such file; specify the folder of a training run");
        }
        RunSeries series = RunSeries.read(metrics);
        double[] losses = series.losses();
        double[] norms = series.gradientNorms();
        SortedMap<Long, Map<String, Double>> baseline = new TreeMap<>();
        SpikeRule.spikes(losses, LOSS_SPIKE_THRESHOLD).forEach(spike -> add(baseline, "loss", spike));
        SpikeRule.spikes(norms, GRAD_NORM_SPIKE_THRESHOLD).forEach(spike -> add(baseline, "gradient_norm", spike));
        ObjectNode result = JsonNodeFactory.instance.objectNode().put("steps", losses.length);
        ArrayNode list = result.putArray("spikes");
        baseline.forEach((spikeStep, levels) -> {
            ObjectNode spike = list.addObject().put("step", spikeStep);
            put(spike, "loss", losses[(int) (spikeStep - 1)]);
            put(spike, "gradient_norm", norms[(int) (spikeStep - 1)]);
            levels.forEach((name, level) -> put(spike, "usual_" + name, level));
        });
        if (json) {
            out.println(result.toPrettyString());
        } else if (baseline.isEmpty()) {
            out.println("No spike in " + losses.length + " steps");
        } else {
            out.printf(Locale.ROOT, "%8s  %-26s  %s%n", "step", "loss", "gradient norm");
            baseline.forEach((spikeStep, levels) -> out.printf(
                    Locale.ROOT,
                    "%8d  %-26s  %s%n",
                    spikeStep,
                    withBaseline(losses[(int) (spikeStep - 1)], levels.get("loss")),
                    withBaseline(norms[(int) (spikeStep - 1)], levels.get("gradient_norm"))));
            long worstStep = Collections.max(
                    baseline.keySet(),
                    Comparator.comparingDouble(spikeStep -> losses[(int) (spikeStep - 1)]
                            - baseline.get(spikeStep).getOrDefault("loss", losses[(int) (spikeStep - 1)])));
            out.println("\nTo rank the samples of a step:\n  steel blame " + shellQuote(dir.toString()) + " --step "
                    + worstStep);
        }
    }

    private static void add(SortedMap<Long, Map<String, Double>> baseline, String name, SpikeRule.Spike spike) {
        baseline.computeIfAbsent(spike.step(), spikeStep -> new LinkedHashMap<>())
                .put(name, spike.baseline());
    }

    private static String withBaseline(double value, Double baseline) {
        return String.format(Locale.ROOT, "%.4f", value)
                + (baseline == null ? "" : String.format(Locale.ROOT, " (usually %.4f)", baseline));
    }

    /** Writes non-finite values as null, because JSON cannot represent them. */
    private static void put(ObjectNode node, String key, double value) {
        node.put(key, Double.isFinite(value) ? (Double) value : null);
    }

    private ObjectNode json(Blame blame) {
        ObjectNode result = JsonNodeFactory.instance.objectNode().put("step", blame.step());
        ArrayNode samples = result.putArray("samples");
        for (Blame.ScoredSample blamed : blame.samples()) {
            ObjectNode sample =
                    samples.addObject().put("sample", blamed.sample().number());
            put(sample, "loss", blamed.loss());
            put(sample, "gradient_norm", blamed.gradientNorm());
            sample.setAll(blamed.sample().json());
            sample.put("marked_text", blamed.highlightedText());
        }
        blame.skip().forEach(result.putArray("skip")::add);
        return result.put("fork_command", blame.skip().isEmpty() ? null : forkCommand(blame));
    }

    private void print(PrintWriter out, Blame blame) {
        if (blame.samples().isEmpty()) {
            out.println("The run skips all samples of step " + step);
            return;
        }
        out.printf(Locale.ROOT, "%10s  %8s  %13s  %s%n", "sample", "loss", "gradient norm", "source");
        for (Blame.ScoredSample blamed : blame.samples()) {
            out.printf(
                    Locale.ROOT,
                    "%10d  %8.4f  %13.4f  %s%n",
                    blamed.sample().number(),
                    blamed.loss(),
                    blamed.gradientNorm(),
                    InputReport.escapeControlCharacters(
                            String.join(", ", blamed.sample().files())));
        }
        blame.samples().stream().limit(Math.max(0, samplesToPrint)).forEach(blamed -> {
            out.println();
            SampleText.print(
                    out,
                    blamed.sample(),
                    String.format(Locale.ROOT, ", loss %.4f", blamed.loss()),
                    blamed.highlightedText());
        });
        out.println("\nTo train on without the worst samples:\n  " + forkCommand(blame));
    }

    private String forkCommand(Blame blame) {
        Path run = dir.getFileName() == null
                        || Set.of("", ".", "..").contains(dir.getFileName().toString())
                ? dir.toAbsolutePath().normalize()
                : dir;
        return "steel fork " + shellQuote(run.toString()) + " --at " + (step - 1) + " --dir "
                + shellQuote(run + "-skip-" + step) + " --skip "
                + blame.skip().stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** Quotes text as one shell argument. */
    private static String shellQuote(String text) {
        return ShellArgument.of(InputReport.escapeControlCharacters(text));
    }
}
