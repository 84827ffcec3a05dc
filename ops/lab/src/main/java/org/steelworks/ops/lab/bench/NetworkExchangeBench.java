package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.steelworks.ops.lab.Lab;
import org.steelworks.ops.platform.machine.CompilerDirectives;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * Benchmarks the gradient exchange between lab machines with one worker each: unencrypted, encrypted, and with Gloo
 * over the same link. Needs root.
 *
 * @param baseline null for none
 */
public record NetworkExchangeBench(
        ExchangeBench bench, TorchBaseline baseline, int repetitions, Consumer<String> progress) {
    private static final int WARM_UP = 30;
    /** A fixed port is safe, because each lab machine has its own port space. */
    private static final int DATA_PORT = 7711;

    private static final int GLOO_PORT = 29500;

    public ObjectNode run(Path folder) throws IOException {
        Path key =
                Files.writeString(folder.resolve("data.key"), UUID.randomUUID().toString());

        try (Lab lab = new Lab(folder.resolve("lab"))) {
            for (int member = 0; member < bench.members(); member++) {
                lab.add();
            }
            PairedRuns<ExchangeBench.Sample> runs =
                    new PairedRuns<>(sample -> "%.2f GB/s".formatted(sample.gigabytesPerSecond()));
            Map<String, List<ExchangeBench.Sample>> modes = new LinkedHashMap<>();
            modes.put("plain", runs.add("plain", () -> runSteelworks(lab, List.of(), folder)));
            modes.put(
                    "encrypted",
                    runs.add("encrypted", () -> runSteelworks(lab, List.of("-Dsteel.aeron.key-file=" + key), folder)));
            List<Double> gloo =
                    baseline == null ? List.of() : runs.add("gloo", () -> gloo(lab, folder), "%.2f GB/s"::formatted);
            runs.run(repetitions, progress);
            return report(modes, gloo);
        }
    }

    private ExchangeBench.Sample runSteelworks(Lab lab, List<String> settings, Path folder) throws IOException {
        List<String> flags = new ArrayList<>(CompilerDirectives.flags(folder.resolve("compiler.json")));
        flags.addAll(settings);
        List<String> addresses = new ArrayList<>();
        for (int machine = 1; machine <= bench.members(); machine++) {
            addresses.add(lab.address(machine) + ":" + DATA_PORT);
        }
        ChildRun rankZero = bench.runMembers(
                member -> commandOnMachine(lab, member, bench.command(member, WARM_UP, null, addresses, flags)),
                WorkerJvm.environment(1),
                folder);
        return bench.sample(rankZero);
    }

    private double gloo(Lab lab, Path folder) throws IOException {
        Map<String, String> environment = Map.of(
                "MASTER_ADDR", lab.address(1),
                "MASTER_PORT", Integer.toString(GLOO_PORT),
                "WORLD_SIZE", Integer.toString(bench.members()),
                "GLOO_SOCKET_IFNAME", "wire",
                "OMP_NUM_THREADS", "1");
        ChildRun rankZero =
                bench.runMembers(member -> commandOnMachine(lab, member, glooCommand(member)), environment, folder);
        JsonNode result = JSON.readTree(rankZero.lastLine());
        return result.path("gb_per_second").asDouble();
    }

    private List<String> glooCommand(int rank) {
        List<String> command = new ArrayList<>(List.of("env", "RANK=" + rank));
        command.addAll(List.of(baseline.python(), baseline.script().toString()));
        command.addAll(List.of("--case", "allreduce", "--mb", Integer.toString(bench.mebibytes())));
        return command;
    }

    private static List<String> commandOnMachine(Lab lab, int member, List<String> command) {
        return lab.wrapCommand(member + 1, new ProcessBuilder(command)).command();
    }

    private ObjectNode report(Map<String, List<ExchangeBench.Sample>> modes, List<Double> gloo) {
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", "allreduce").put("machines", bench.members()).put("bytes", bench.bytes());
        report.put("pairs", repetitions).put("rounds", bench.rounds());
        ObjectNode steel = report.putObject("steel");
        if (!gloo.isEmpty()) {
            ReportMetrics.put(report.withObject("/baselines/gloo"), "gb_per_second", Median.of(gloo));
        }
        modes.forEach((name, samples) -> {
            List<Double> rates = samples.stream()
                    .map(ExchangeBench.Sample::gigabytesPerSecond)
                    .toList();
            ReportMetrics.put(steel, name + "_gb_per_second", Median.of(rates));
            ReportMetrics.put(
                    steel,
                    name + "_cpu_seconds_per_gb",
                    samples,
                    sample -> sample.cpuSecondsPerGigabyte(bench.members()));
            if (!gloo.isEmpty()) {
                ReportMetrics.put(
                        report.withObject("/baselines/gloo"),
                        name + "_ratio",
                        Median.ofRatios(rates, gloo, Double::doubleValue));
            }
        });
        return report;
    }
}
