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

    /** The minimum rise that counts as a spike, as a fraction of the usual level. */
    private static final double LOSS_RISE = 0.02;

    private static final double NORM_RISE = 0.5;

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
    private int shown = 3;

    @Option(names = "--json", description = "Print JSON, with all samples.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        if (step == null) {
            spikes(out);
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

    private void spikes(PrintWriter out) throws IOException {
        Path metrics = dir.resolve("metrics.jsonl");
        if (!Files.isRegularFile(metrics)) {
            throw new NoSuchFileException(metrics + ": there is no such file; specify the folder of a training run");
        }
        RunSeries series = RunSeries.read(metrics);
        double[] losses = series.losses();
        double[] norms = series.gradientNorms();
        SortedMap<Long, Map<String, Double>> usual = new TreeMap<>();
        SpikeRule.spikes(losses, LOSS_RISE).forEach(spike -> add(usual, "loss", spike));
        SpikeRule.spikes(norms, NORM_RISE).forEach(spike -> add(usual, "gradient_norm", spike));
        ObjectNode all = JsonNodeFactory.instance.objectNode().put("steps", losses.length);
        ArrayNode list = all.putArray("spikes");
        usual.forEach((at, levels) -> {
            ObjectNode spike = list.addObject().put("step", at);
            put(spike, "loss", losses[(int) (at - 1)]);
            put(spike, "gradient_norm", norms[(int) (at - 1)]);
            levels.forEach((name, level) -> put(spike, "usual_" + name, level));
        });
        if (json) {
            out.println(all.toPrettyString());
        } else if (usual.isEmpty()) {
            out.println("No spike in " + losses.length + " steps");
        } else {
            out.printf(Locale.ROOT, "%8s  %-26s  %s%n", "step", "loss", "gradient norm");
            usual.forEach((at, levels) -> out.printf(
                    Locale.ROOT,
                    "%8d  %-26s  %s%n",
                    at,
                    beside(losses[(int) (at - 1)], levels.get("loss")),
                    beside(norms[(int) (at - 1)], levels.get("gradient_norm"))));
            long worst = Collections.max(
                    usual.keySet(),
                    Comparator.comparingDouble(
                            at -> losses[(int) (at - 1)] - usual.get(at).getOrDefault("loss", losses[(int) (at - 1)])));
            out.println("\nTo rank the samples of a step:\n  steel blame " + word(dir.toString()) + " --step " + worst);
        }
    }

    private static void add(SortedMap<Long, Map<String, Double>> usual, String name, SpikeRule.Spike spike) {
        usual.computeIfAbsent(spike.step(), at -> new LinkedHashMap<>()).put(name, spike.usual());
    }

    private static String beside(double value, Double usual) {
        return String.format(Locale.ROOT, "%.4f", value)
                + (usual == null ? "" : String.format(Locale.ROOT, " (usually %.4f)", usual));
    }

    /** JSON has no NaN. */
    private static void put(ObjectNode node, String key, double value) {
        node.put(key, Double.isFinite(value) ? (Double) value : null);
    }

    private ObjectNode json(Blame blame) {
        ObjectNode all = JsonNodeFactory.instance.objectNode().put("step", blame.step());
        ArrayNode samples = all.putArray("samples");
        for (Blame.Blamed one : blame.samples()) {
            ObjectNode sample = samples.addObject().put("sample", one.sample().number());
            put(sample, "loss", one.loss());
            put(sample, "gradient_norm", one.gradientNorm());
            sample.setAll(one.sample().json());
            sample.put("marked_text", one.marked());
        }
        blame.skip().forEach(all.putArray("skip")::add);
        return all.put("fork_command", blame.skip().isEmpty() ? null : fork(blame));
    }

    private void print(PrintWriter out, Blame blame) {
        if (blame.samples().isEmpty()) {
            out.println("The run skips all samples of step " + step);
            return;
        }
        out.printf(Locale.ROOT, "%10s  %8s  %13s  %s%n", "sample", "loss", "gradient norm", "source");
        for (Blame.Blamed one : blame.samples()) {
            out.printf(
                    Locale.ROOT,
                    "%10d  %8.4f  %13.4f  %s%n",
                    one.sample().number(),
                    one.loss(),
                    one.gradientNorm(),
                    InputReport.visible(String.join(", ", one.sample().files())));
        }
        blame.samples().stream().limit(Math.max(0, shown)).forEach(one -> {
            out.println();
            SampleText.print(out, one.sample(), String.format(Locale.ROOT, ", loss %.4f", one.loss()), one.marked());
        });
        out.println("\nTo train on without the worst samples:\n  " + fork(blame));
    }

    private String fork(Blame blame) {
        Path run = dir.getFileName() == null
                        || Set.of("", ".", "..").contains(dir.getFileName().toString())
                ? dir.toAbsolutePath().normalize()
                : dir;
        return "steel fork " + word(run.toString()) + " --at " + (step - 1) + " --dir " + word(run + "-skip-" + step)
                + " --skip " + blame.skip().stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /** Quotes text as one shell argument. */
    private static String word(String text) {
        return text.matches("[\\w./@+-]+")
                ? text
                : "'" + InputReport.visible(text).replace("'", "'\\''") + "'";
    }
}
