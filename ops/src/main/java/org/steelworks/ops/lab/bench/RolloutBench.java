package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.SharedGenerator;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;

/**
 * Benchmarks GRPO rollouts. Compares generating a group of completions with baselines that generate the same number of
 * tokens, and whole GRPO steps with the prediction of {@code steel plan}.
 *
 * @param answers completions per group
 * @param newTokens tokens per completion
 * @param baseline {@code bench/model_baseline.py}; null for none
 */
public record RolloutBench(
        Path steel,
        ModelSpec spec,
        int threads,
        int answers,
        int newTokens,
        TorchBaseline baseline,
        int pairs,
        Consumer<String> progress) {
    private static final List<String> RIVALS = List.of("transformers", "llama.cpp");
    private static final int PROMPT = 64;
    private static final int PROMPTS = 2;
    private static final int STEPS = 3;
    private static final long SEED = 1;
    private static final double MEBI = 1 << 20;
    /** Ten ticks of the CPU clock. Shorter measurements are too imprecise. */
    private static final double LEAST_PROCESSOR_SECONDS = 0.1;

    public RolloutBench {
        if (answers < 2 || newTokens < 2 || PROMPT + newTokens > spec.maxPositions()) {
            throw new BenchFailure("--completions " + answers + " --new-tokens " + newTokens
                    + ": a group has at least 2 answers, and an answer 2 to " + (spec.maxPositions() - PROMPT)
                    + " tokens");
        }
    }

    /** @param processor the CPU time in seconds, which is less sensitive to other load than wall time */
    private record Sample(double seconds, double processor) {}

    public ObjectNode run(Path folder) throws IOException {
        Path model = UntrainedFolder.write(spec, folder);
        List<String> rivals = new ArrayList<>(RIVALS);
        rivals.retainAll(baseline == null ? Set.of() : baseline.programs(folder));
        List<Sample> ours;
        Map<String, List<Sample>> theirs = new LinkedHashMap<>();
        try (LanguageModel loaded = LanguageModel.untrained(spec, SEED, null, ModelDevice.cpu(threads))) {
            write(loaded);
            PairedRuns<Sample> runs =
                    new PairedRuns<>(sample -> "generates %.1f tokens/s, %.1f ms of CPU time per token"
                            .formatted(rate(sample), processorMs(sample)));
            ours = runs.add("steel", () -> write(loaded));
            for (String rival : rivals) {
                theirs.put(rival, runs.add(rival, () -> {
                    JsonNode seconds = baseline.generate(
                                    rival, model, threads, PROMPT, newTokens, List.of(answers), folder)
                            .path(Integer.toString(answers));
                    return new Sample(
                            seconds.path("all").asDouble(),
                            seconds.path("processor").asDouble());
                }));
            }
            runs.run(pairs, progress);
        }
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", "rollout").put("threads", threads).put("pairs", pairs);
        report.put("parameters", ParameterTable.of(spec).elements());
        report.put("completions", answers).put("prompt_tokens", PROMPT).put("new_tokens", newTokens);
        put(report.putObject("steel"), ours);
        theirs.forEach((name, samples) -> {
            ObjectNode rival = report.withObject("/baselines").putObject(name);
            put(rival, samples);
            Figures.put(rival, "processor_ratio", Median.ofRatios(samples, ours, Sample::processor));
        });
        step(report.putObject("grpo_step"), folder);
        return report;
    }

    private static double processorSeconds() {
        return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                        .getProcessCpuTime()
                / 1e9;
    }

    /** Returns the mean time per group, over enough groups for the CPU clock's resolution. */
    private Sample write(LanguageModel loaded) {
        double before = processorSeconds();
        long beganNs = System.nanoTime();
        int groups = 0;
        double processor;
        do {
            writeGroup(loaded);
            groups++;
            processor = processorSeconds() - before;
        } while (processor < LEAST_PROCESSOR_SECONDS);
        return new Sample((System.nanoTime() - beganNs) / 1e9 / groups, processor / groups);
    }

    private void writeGroup(LanguageModel loaded) {
        int[] prompt = new int[PROMPT];
        Arrays.setAll(prompt, i -> i);
        try (SharedGenerator shared = loaded.share(new SharedGenerator.Limits(answers, answers, Long.MAX_VALUE, 0))) {
            CountDownLatch ended = new CountDownLatch(answers);
            for (int answer = 0; answer < answers; answer++) {
                Sampling sampling = new Sampling(1, 0, 1, 1, answer);
                Generator.Request request = new Generator.Request(newTokens, sampling, Set.of());
                shared.begin(prompt, request, new TokenClock(new ArrayList<>(), ended), () -> false);
            }
            ended.await();
        } catch (InterruptedException e) {
            throw new BenchFailure("interrupted during generation");
        }
    }

    private void step(ObjectNode node, Path folder) throws IOException {
        StringBuilder prompts = new StringBuilder();
        for (int i = 0; i < PROMPTS * STEPS; i++) {
            prompts.append("{\"prompt\": \"").append(i).append("\", \"answer\": \"0\"}\n");
        }
        Files.writeString(folder.resolve("prompts.jsonl"), prompts);
        Path recipe = Files.writeString(
                folder.resolve("grpo.yaml"),
                """
                kind: grpo
                model: {init: model}
                data: {train: [{path: prompts.jsonl}]}
                grpo: {completions: %d, prompt_tokens: %d, new_tokens: %d, reward: {name: gsm8k}}
                train:
                  steps: %d
                  global_batch: %d
                  micro_batch: 1
                  precision: fp32
                  validate_every: 0
                  optimizer: {lr: 1.0e-6}
                checkpoint: {every_steps: 1000000, keep: 1}
                """
                        .formatted(answers, PROMPT, newTokens, STEPS, PROMPTS));
        SteelTraining.Run run = training().run(recipe, folder);
        JsonNode plan = training().plan(recipe, folder);
        double tokens = answers * PROMPTS * run.sumOfLater("completion_tokens");
        node.put("seconds", Figures.round(run.sumOfLater("seconds") / (STEPS - 1)));
        node.put("planned_seconds", Figures.round(plan.at("/pace/step_seconds").asDouble()));
        node.put("written_tokens_per_second", Figures.round(tokens / run.sumOfLater("seconds")));
        node.put("peak_mib", Math.round(run.process().largestPeak() / MEBI));
        node.put("planned_mib", Math.round(plan.at("/memory_per_worker/total").asLong() / MEBI));
    }

    private double rate(Sample sample) {
        return answers * newTokens / sample.seconds;
    }

    private double processorMs(Sample sample) {
        return 1e3 * sample.processor / (answers * newTokens);
    }

    private void put(ObjectNode node, List<Sample> samples) {
        Figures.put(node, "tokens_per_second", samples, this::rate);
        Figures.put(node, "processor_ms_per_token", samples, this::processorMs);
    }

    private SteelTraining training() {
        return new SteelTraining(steel, 1, threads);
    }
}
