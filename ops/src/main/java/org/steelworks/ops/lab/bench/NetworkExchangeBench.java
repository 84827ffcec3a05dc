package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.steelworks.ops.lab.Lab;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * The gradient exchange between lab machines with one worker each: in plain text, encrypted, and with Gloo over the same link. Needs
 * root.
 *
 * @param baseline null for none
 */
public record NetworkExchangeBench(ExchangeBench bench, TorchBaseline baseline, int pairs, Consumer<String> progress) {
    private static final int WARM_UP = 30;
    /** Each lab machine has its own ports. */
    private static final int DATA_PORT = 7711;

    private static final int GLOO_PORT = 29500;

    /** The figures of one form of our exchange, for each pair. */
    private record Series(String name, List<String> flags, List<Double> rates, List<Double> cpu) {
        Series(String name, String... flags) {
            this(name, List.of(flags), new ArrayList<>(), new ArrayList<>());
        }
    }

    public ObjectNode run(Path folder) throws IOException {
        Path key =
                Files.writeString(folder.resolve("data.key"), UUID.randomUUID().toString());
        List<Series> forms = List.of(new Series("plain"), new Series("encrypted", "-Dsteel.aeron.key-file=" + key));
        List<Double> gloo = new ArrayList<>();
        try (Lab lab = new Lab(folder.resolve("lab"))) {
            for (int member = 0; member < bench.members(); member++) {
                lab.add();
            }
            for (int pair = 1; pair <= pairs; pair++) {
                for (Series form : forms) {
                    ExchangeBench.Sample sample = ours(lab, form.flags, folder);
                    form.rates.add(sample.gigabytesPerSecond());
                    form.cpu.add(sample.cpuSecondsPerGigabyte(bench.members()));
                    say(pair, form.name, sample.gigabytesPerSecond());
                }
                if (baseline != null) {
                    gloo.add(gloo(lab, folder));
                    say(pair, "gloo", gloo.get(pair - 1));
                }
            }
        }
        return report(forms, gloo);
    }

    private void say(int pair, String name, double rate) {
        progress.accept("pair %d of %d: %s %.2f GB/s".formatted(pair, pairs, name, rate));
    }

    private ExchangeBench.Sample ours(Lab lab, List<String> settings, Path folder) throws IOException {
        List<String> flags = new ArrayList<>(WorkerJvm.limitC2(folder.resolve("compiler.json")));
        flags.addAll(settings);
        List<String> addresses = new ArrayList<>();
        for (int machine = 1; machine <= bench.members(); machine++) {
            addresses.add(lab.address(machine) + ":" + DATA_PORT);
        }
        ChildRun first = bench.inProcesses(
                member -> on(lab, member, bench.command(member, WARM_UP, null, addresses, flags)),
                WorkerJvm.environment(1),
                folder);
        return bench.sample(first);
    }

    private double gloo(Lab lab, Path folder) throws IOException {
        Map<String, String> environment = Map.of(
                "MASTER_ADDR", lab.address(1),
                "MASTER_PORT", Integer.toString(GLOO_PORT),
                "WORLD_SIZE", Integer.toString(bench.members()),
                "GLOO_SOCKET_IFNAME", "wire",
                "OMP_NUM_THREADS", "1");
        ChildRun first = bench.inProcesses(member -> on(lab, member, glooCommand(member)), environment, folder);
        JsonNode result = JSON.readTree(first.lastLine());
        return result.path("gb_per_second").asDouble();
    }

    private List<String> glooCommand(int rank) {
        List<String> command = new ArrayList<>(List.of("env", "RANK=" + rank));
        command.addAll(List.of(baseline.python(), baseline.script().toString()));
        command.addAll(List.of("--case", "allreduce", "--mb", Integer.toString(bench.mebibytes())));
        return command;
    }

    private static List<String> on(Lab lab, int member, List<String> command) {
        return lab.on(member + 1, new ProcessBuilder(command)).command();
    }

    private ObjectNode report(List<Series> forms, List<Double> gloo) {
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", "allreduce").put("machines", bench.members()).put("bytes", bench.bytes());
        report.put("pairs", pairs).put("rounds", bench.rounds());
        ObjectNode steel = report.putObject("steel");
        for (Series form : forms) {
            Figures.put(steel, form.name + "_gb_per_second", Median.of(form.rates));
            Figures.put(steel, form.name + "_cpu_seconds_per_gb", Median.of(form.cpu));
        }
        if (!gloo.isEmpty()) {
            ObjectNode theirs = report.putObject("baselines").putObject("gloo");
            Figures.put(theirs, "gb_per_second", Median.of(gloo));
            for (Series form : forms) {
                List<Double> ratios = new ArrayList<>();
                for (int pair = 0; pair < pairs; pair++) {
                    ratios.add(form.rates.get(pair) / gloo.get(pair));
                }
                Figures.put(theirs, form.name + "_ratio", Median.of(ratios));
            }
        }
        return report;
    }
}
