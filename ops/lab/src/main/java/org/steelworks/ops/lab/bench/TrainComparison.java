package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.steelworks.core.model.FlopCount;
import org.steelworks.core.model.ParameterTable;

/**
 * Compares training speed with baselines in paired runs. Each round runs Steelworks and then every baseline, so that
 * background load affects all alike. Ratios are computed within a round, and their median is reported.
 */
public final class TrainComparison {
    private static final double MIB = 1 << 20;

    private final TrainBench bench;
    private final TorchBaseline baseline;
    private final List<Baseline> variants;
    private final int rounds;
    private final Consumer<String> progress;
    private List<TrainBench.Sample> steelworksSamples = List.of();
    private final Map<Baseline, List<JsonNode>> baselineResults = new EnumMap<>(Baseline.class);
    private List<Double> gemmGflops = List.of();

    /** @param baseline the PyTorch baseline script, or null to measure only Steelworks */
    public TrainComparison(
            TrainBench bench, TorchBaseline baseline, List<Baseline> variants, int rounds, Consumer<String> progress) {
        this.bench = bench;
        this.baseline = baseline;
        this.variants = baseline == null ? List.of() : variants;
        this.rounds = rounds;
        this.progress = progress;
    }

    /** Runs the comparison, which takes minutes. */
    public ObjectNode run(Path folder) throws IOException {
        bench.prepare(folder);
        PairedRuns<JsonNode> runs = new PairedRuns<>(
                result -> Math.round(result.path("tokens_per_second").asDouble()) + " tokens/s");
        steelworksSamples = runs.add(
                "steel", () -> bench.run(folder), sample -> Math.round(sample.tokensPerSecond()) + " tokens/s");
        for (Baseline variant : variants) {
            baselineResults.put(variant, runs.add(variant.key(), () -> baseline.train(bench, variant, folder)));
        }
        if (baseline != null) {
            gemmGflops =
                    runs.add("matrix products", () -> peakGemmGflops(folder), rate -> Math.round(rate) + " GFLOP/s");
        }
        runs.run(rounds, progress);
        return report();
    }

    /** Returns the script's best GEMM rate at the benchmark's precision, in GFLOP/s. */
    private double peakGemmGflops(Path folder) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--case", "gemm"));
        arguments.addAll(bench.model().arguments());
        int threads = bench.workers() * bench.threads();
        arguments.addAll(List.of("--threads", Integer.toString(threads)));
        arguments.addAll(TorchBaseline.device(bench.device()));
        String type = bench.precision().equals("fp32") ? "torch.float32 " : "torch.bfloat16 ";
        double best = 0;
        for (Map.Entry<String, JsonNode> rate :
                baseline.run(arguments, Map.of(), folder).path("gflops").properties()) {
            if (rate.getKey().startsWith(type)) {
                best = Math.max(best, rate.getValue().asDouble());
            }
        }
        if (best == 0) {
            throw new BenchFailure("the baseline script measured no product in " + type.strip()
                    + ": its --case gemm must report \"gflops\" by \"TYPE SIZES\"");
        }
        return best;
    }

    private ObjectNode report() {
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", "train").put("case", bench.precision()).put("device", bench.device());
        report.put("workers", bench.workers()).put("threads", bench.threads());
        report.put("parameters", ParameterTable.of(bench.model().spec()).elements());
        report.put("tokens_per_step", bench.tokensPerStep());
        report.put("pairs", rounds).put("steps", bench.steps());
        ObjectNode steel = report.putObject("steel");
        Median speed = Median.of(rates());
        ReportMetrics.put(steel, "tokens_per_second", speed);
        steel.put("peak_mib", maxMib(TrainBench.Sample::workerPeakBytes));
        steel.put("peak_mib_all_processes", maxMib(TrainBench.Sample::totalPeakBytes));
        TrainBench.Sample last = steelworksSamples.get(steelworksSamples.size() - 1);
        last.losses().forEach(steel.withArray("losses")::add);
        if (!gemmGflops.isEmpty()) {
            double flops =
                    FlopCount.ofSequence(bench.model().spec(), bench.model().sequenceLength())
                            / bench.model().sequenceLength();
            double roofline = Median.of(gemmGflops).value();
            report.put("gemm_gflops", ReportMetrics.round(roofline));
            steel.put("share_of_gemm", ReportMetrics.round(flops * speed.value() / 1e9 / roofline));
        }
        baselineResults.forEach((variant, measured) -> report.withObject("/baselines")
                .set(
                        variant.key(),
                        baselineReport(measured, steel.path("peak_mib").asDouble())));
        return report;
    }

    private ObjectNode baselineReport(List<JsonNode> measured, double ourPeak) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        List<Double> rates = new ArrayList<>();
        List<Double> ratios = new ArrayList<>();
        double peak = 0;
        for (int i = 0; i < measured.size(); i++) {
            double rate = measured.get(i).path("tokens_per_second").asDouble();
            rates.add(rate);
            ratios.add(steelworksSamples.get(i).tokensPerSecond() / rate);
            peak = Math.max(peak, measured.get(i).path("peak_rss_mb").asDouble());
        }
        ReportMetrics.put(node, "tokens_per_second", Median.of(rates));
        ReportMetrics.put(node, "ratio", Median.of(ratios));
        node.put("peak_mib", peak);
        node.put("peak_ratio", ReportMetrics.round(ourPeak / peak));
        return node;
    }

    private List<Double> rates() {
        return steelworksSamples.stream()
                .map(TrainBench.Sample::tokensPerSecond)
                .toList();
    }

    private double maxMib(java.util.function.ToLongFunction<TrainBench.Sample> metric) {
        return Math.round(steelworksSamples.stream().mapToLong(metric).max().orElse(0) / MIB);
    }
}
