package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.SharedGenerator;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;

/**
 * Benchmarks prefill and decode of greedy generation with a KV cache.
 *
 * @param model the model; its sequence length is the prompt length
 * @param newTokens the number of tokens to generate, at least 2
 * @param sequences the number of concurrent sequences
 * @param baseline null for none
 */
public record GenerateBench(
        BenchModel model,
        int newTokens,
        int sequences,
        int threads,
        TorchBaseline baseline,
        int repetitions,
        Consumer<String> progress) {
    private static final String TRANSFORMERS = "transformers";
    private static final long SEED = 1;
    private static final int MAX_SEQUENCES = 256;

    public GenerateBench {
        if (newTokens < 2) {
            throw new BenchFailure("--new-tokens " + newTokens + ": decoding is measured from the second token on");
        }
        if (sequences < 1 || sequences > MAX_SEQUENCES) {
            throw new BenchFailure("--texts " + sequences + ": give 1 to " + MAX_SEQUENCES);
        }
    }

    private record Sample(double prefill, double decode) {}

    /** Runs the benchmark. The model is built once, and every repetition starts with an empty cache. */
    public ObjectNode run(Path folder) throws IOException {

        Optional<TorchBaseline> transformersBaseline = transformersBaseline(folder);
        Path exported = transformersBaseline.isEmpty() ? null : RandomModelExport.write(spec(), folder);
        try (LanguageModel loaded = LanguageModel.untrained(spec(), SEED, null, ModelDevice.cpu(threads))) {
            measureGeneration(loaded);
            PairedRuns<Sample> runs = new PairedRuns<>(
                    sample -> "prefills %.0f and decodes %.1f tokens/s".formatted(sample.prefill, sample.decode));
            List<Sample> ours = runs.add("steel", () -> measureGeneration(loaded));
            List<Sample> eager = runs.addIf(baseline != null, "torch", () -> baselineSample(folder));
            List<Sample> transformers = runs.addIf(
                    transformersBaseline.isPresent(),
                    TRANSFORMERS,
                    () -> transformersSample(transformersBaseline.get(), exported, folder));
            runs.run(repetitions, progress);
            return report(ours, eager, transformers);
        }
    }

    private ObjectNode report(List<Sample> ours, List<Sample> eager, List<Sample> transformers) {
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", "generate").put("threads", threads).put("pairs", repetitions);
        report.put("prompt_tokens", model.sequenceLength())
                .put("new_tokens", newTokens)
                .put("texts", sequences);
        put(report.putObject("steel"), ours);
        compare(report, "eager", ours, eager);
        compare(report, TRANSFORMERS, ours, transformers);
        return report;
    }

    private static void compare(ObjectNode report, String name, List<Sample> ours, List<Sample> theirs) {
        if (!theirs.isEmpty()) {
            ObjectNode baselineNode = report.withObject("/baselines").putObject(name);
            put(baselineNode, theirs);
            ReportMetrics.put(baselineNode, "prefill_ratio", Median.ofRatios(ours, theirs, Sample::prefill));
            ReportMetrics.put(baselineNode, "decode_ratio", Median.ofRatios(ours, theirs, Sample::decode));
        }
    }

    private ModelSpec spec() {
        return model.spec(model.sequenceLength() + newTokens);
    }

    /** Returns the transformers baseline if the Python interpreter has it installed. */
    private Optional<TorchBaseline> transformersBaseline(Path folder) throws IOException {
        Optional<TorchBaseline> script = baseline == null ? Optional.empty() : baseline.sibling("model_baseline.py");
        return script.isPresent() && script.get().installedLibraries(folder).contains(TRANSFORMERS)
                ? script
                : Optional.empty();
    }

    private Sample transformersSample(TorchBaseline transformersBaseline, Path exported, Path folder)
            throws IOException {
        JsonNode seconds = transformersBaseline
                .generate(
                        TRANSFORMERS, exported, threads, model.sequenceLength(), newTokens, List.of(sequences), folder)
                .path(Integer.toString(sequences));
        double firstTokenSeconds = seconds.path("first").asDouble();
        return new Sample(
                sequences * model.sequenceLength() / firstTokenSeconds,
                sequences * (newTokens - 1) / (seconds.path("all").asDouble() - firstTokenSeconds));
    }

    private Sample measureGeneration(LanguageModel loaded) {
        SplittableRandom random = new SplittableRandom(SEED);
        List<List<Long>> tokenTimesNs = new ArrayList<>();
        CountDownLatch ended = new CountDownLatch(sequences);
        Generator.Request request = new Generator.Request(newTokens, Sampling.GREEDY, Set.of());
        long startNs = System.nanoTime();
        try (SharedGenerator shared =
                loaded.newSharedGenerator(new SharedGenerator.Limits(sequences, sequences, Long.MAX_VALUE, 0))) {
            for (int sequence = 0; sequence < sequences; sequence++) {
                int[] prompt = random.ints(model.sequenceLength(), 0, model.vocabulary())
                        .toArray();
                List<Long> generated = new ArrayList<>();
                tokenTimesNs.add(generated);
                shared.begin(prompt, request, new TokenClock(generated, ended), () -> false);
            }
            ended.await();
        } catch (InterruptedException e) {
            throw new BenchFailure("interrupted during generation");
        }
        long prefillEndNs = tokenTimesNs.stream()
                .mapToLong(generated -> generated.get(0))
                .max()
                .orElseThrow();
        long endNs = tokenTimesNs.stream()
                .mapToLong(generated -> generated.get(generated.size() - 1))
                .max()
                .orElseThrow();
        // Tokens decoded while other prompts were still prefilling would distort the decode rate.
        long generated = tokenTimesNs.stream()
                .flatMap(List::stream)
                .filter(ns -> ns > prefillEndNs)
                .count();
        return new Sample(
                (double) sequences * model.sequenceLength() / ((prefillEndNs - startNs) / 1e9),
                generated / ((endNs - prefillEndNs) / 1e9));
    }

    private Sample baselineSample(Path folder) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--case", "generate"));
        arguments.addAll(model.arguments());
        arguments.addAll(List.of(
                "--new-tokens",
                Integer.toString(newTokens),
                "--texts",
                Integer.toString(sequences),
                "--threads",
                Integer.toString(threads)));
        JsonNode measured = baseline.run(arguments, Map.of(), folder);
        return new Sample(
                measured.path("prefill_tokens_per_second").asDouble(),
                measured.path("decode_tokens_per_second").asDouble());
    }

    private static void put(ObjectNode node, List<Sample> samples) {
        ReportMetrics.put(node, "prefill_tokens_per_second", samples, Sample::prefill);
        ReportMetrics.put(node, "decode_tokens_per_second", samples, Sample::decode);
    }
}
