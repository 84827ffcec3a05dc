package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;

/**
 * Benchmarks {@code steel serve} from the client side: one client against a one-slot server, and eight concurrent
 * clients against an eight-slot server. Baselines generate the same number of tokens with the same model.
 *
 * @param baseline {@code bench/model_baseline.py}; null for none
 */
public record ServeBench(
        ModelSpec spec, int newTokens, int threads, TorchBaseline baseline, int pairs, Consumer<String> progress) {
    private static final List<String> RIVALS = List.of("transformers", "llama.cpp");
    private static final int MANY = 8;
    private static final int PROMPT = 64;
    private static final int QUESTION = 600;
    private static final int QUESTIONS = 3;
    private static final int WARM_UP = 2;

    public ServeBench {
        int longest = Math.max(QUESTION + 2, PROMPT + newTokens);
        if (newTokens < 2 || longest > spec.maxPositions()) {
            throw new BenchFailure("--new-tokens " + newTokens + ": give 2 to " + (spec.maxPositions() - PROMPT));
        }
    }

    /**
     * The results of one round.
     *
     * @param first the time to first token for a single client, in seconds
     * @param one the measurement with one client
     * @param many the measurement with eight clients
     */
    private record Sample(double first, Answers one, Answers many) {}

    /**
     * The measurement of a batch of concurrent completions.
     *
     * @param processor the CPU time in seconds, which is less sensitive to other load than wall time
     */
    private record Answers(int tokens, double seconds, double processor) {
        private double rate() {
            return tokens / seconds;
        }

        private double processorMs() {
            return 1e3 * processor / tokens;
        }
    }

    /** Runs the benchmark. Both servers stay up for all pairs. */
    public ObjectNode run(Path folder) throws IOException {
        Path model = UntrainedFolder.write(spec, folder);
        List<Sample> ours;
        List<Double> laterLetters;
        Map<String, List<Sample>> theirs = new LinkedHashMap<>();
        List<String> rivals = new ArrayList<>(RIVALS);
        rivals.retainAll(baseline == null ? Set.of() : baseline.programs(folder));
        try (ServerProcess alone = ServerProcess.start(model, 1, threads, folder);
                ServerProcess shared = ServerProcess.start(model, MANY, threads, folder)) {
            ServeClient one = client(alone, 1);
            ServeClient many = client(shared, 2);
            // Warm up the JIT.
            for (int round = 0; round < WARM_UP; round++) {
                one.write(1, PROMPT, newTokens);
                many.write(MANY, PROMPT, newTokens);
            }
            one.letters(QUESTION);
            PairedRuns<Sample> runs = new PairedRuns<>(sample ->
                    "sends the first token after %.0f ms, generates %.1f tokens/s for one client and %.1f for eight"
                            .formatted(1e3 * sample.first, sample.one.rate(), sample.many.rate()));
            ours = runs.add(
                    "steel",
                    () -> new Sample(one.write(1, PROMPT, 1), answers(alone, one, 1), answers(shared, many, MANY)));
            for (String rival : rivals) {
                theirs.put(rival, runs.add(rival, () -> baselineSample(rival, model, folder)));
            }
            laterLetters =
                    runs.add("steel", () -> laterLetter(one), "scores a cached prompt in %.2f of the time"::formatted);
            runs.run(pairs, progress);
        }
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", "serve").put("threads", threads).put("pairs", pairs);
        report.put("parameters", ParameterTable.of(spec).elements());
        report.put("prompt_tokens", PROMPT).put("new_tokens", newTokens);
        ObjectNode steel = report.putObject("steel");
        put(steel, ours);
        Figures.put(steel, "later_letter_share", Median.of(laterLetters));
        theirs.forEach((name, samples) -> {
            ObjectNode rival = report.withObject("/baselines").putObject(name);
            put(rival, samples);
            ratios(rival.withObject("/one_client"), ours, samples, Sample::one);
            ratios(rival.withObject("/eight_clients"), ours, samples, Sample::many);
        });
        return report;
    }

    private ServeClient client(ServerProcess server, long seed) {
        return new ServeClient(server.url(), spec.vocabSize(), UntrainedFolder.END_TOKENS, seed);
    }

    private Answers answers(ServerProcess server, ServeClient client, int texts) {
        double before = server.processorSeconds();
        double seconds = client.write(texts, PROMPT, newTokens);
        return new Answers(texts * newTokens, seconds, server.processorSeconds() - before);
    }

    /** Measures prefix caching: the mean time to score a question's later answer letters, relative to the first. */
    private static double laterLetter(ServeClient client) {
        List<Double> shares = new ArrayList<>();
        for (int question = 0; question < QUESTIONS; question++) {
            List<Double> seconds = client.letters(QUESTION);
            double later = seconds.subList(1, seconds.size()).stream()
                    .mapToDouble(Double::doubleValue)
                    .average()
                    .orElseThrow();
            shares.add(later / seconds.get(0));
        }
        return Median.of(shares).value();
    }

    private Sample baselineSample(String program, Path model, Path folder) throws IOException {
        JsonNode seconds = baseline.generate(program, model, threads, PROMPT, newTokens, List.of(1, MANY), folder);
        return new Sample(seconds.at("/1/first").asDouble(), answers(seconds, 1), answers(seconds, MANY));
    }

    private Answers answers(JsonNode seconds, int texts) {
        JsonNode measured = seconds.path(Integer.toString(texts));
        return new Answers(
                texts * newTokens,
                measured.path("all").asDouble(),
                measured.path("processor").asDouble());
    }

    private static void put(ObjectNode node, List<Sample> samples) {
        Figures.put(node, "first_token_ms", samples, sample -> 1e3 * sample.first);
        put(node, "one_client", samples.stream().map(Sample::one).toList());
        put(node, "eight_clients", samples.stream().map(Sample::many).toList());
    }

    /** Writes the rate and CPU-time ratios. In both, a value above 1 favours Steelworks. */
    private static void ratios(
            ObjectNode node, List<Sample> ours, List<Sample> theirs, Function<Sample, Answers> whose) {
        Figures.put(node, "ratio", Median.ofRatios(ours, theirs, sample -> whose.apply(sample)
                .rate()));
        Figures.put(node, "processor_ratio", Median.ofRatios(theirs, ours, sample -> whose.apply(sample)
                .processorMs()));
    }

    private static void put(ObjectNode node, String who, List<Answers> answers) {
        ObjectNode of = node.putObject(who);
        Figures.put(of, "tokens_per_second", answers, Answers::rate);
        Figures.put(of, "processor_ms_per_token", answers, Answers::processorMs);
    }
}
