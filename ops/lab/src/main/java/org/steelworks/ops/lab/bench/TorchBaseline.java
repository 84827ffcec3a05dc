package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.spec.TrainSpec;

/**
 * Runs a PyTorch baseline script, which prints a JSON object as its last line.
 *
 * @param python an interpreter with torch and numpy
 * @param script {@code bench/torch_baseline.py}, or a script with the same options
 */
public record TorchBaseline(String python, Path script) {
    /** Both first-step losses use the same weights and rows in fp32, so only the summation order differs. */
    private static final double LOSS_TOLERANCE = 1e-3;

    /** In bf16, the baseline also rounds the residual stream and the logits. This is two such roundings of the loss. */
    private static final double BF16_LOSS_TOLERANCE = 0x1p-7;

    public TorchBaseline {
        if (!Files.isReadable(script)) {
            throw new BenchFailure("the baseline script " + script + " cannot be read: name another with --script");
        }
    }

    /** Checks that torch is installed and returns its version. Call before measuring. */
    public String version(Path folder) throws IOException {
        try {
            return ChildRun.of(
                            List.of(python, "-c", "import numpy, torch; print(torch.__version__)"),
                            Map.of(),
                            folder,
                            folder.resolve("python.log"))
                    .lastLine();
        } catch (BenchFailure e) {
            throw new BenchFailure(
                    "the baseline needs Python with torch and numpy (pip install torch==2.7.1 numpy), and " + python
                            + " lacks them: name an interpreter that has them with --python; " + e.getMessage(),
                    e);
        }
    }

    /** Runs the training case with the given baseline variant. */
    JsonNode train(TrainBench bench, Baseline variant, Path folder) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--case", bench.precision()));
        arguments.addAll(bench.model().arguments());
        arguments.addAll(List.of(
                "--processes", Integer.toString(bench.workers()),
                "--threads", Integer.toString(bench.threads()),
                "--steps", Integer.toString(bench.steps())));
        arguments.addAll(device(bench.device()));
        arguments.addAll(variant.arguments());
        return run(arguments, variant.environment(), folder);
    }

    /** Returns the device option. It is omitted for the CPU, so that CPU-only scripts need not support it. */
    static List<String> device(String device) {
        return device.equals(TrainSpec.Device.CPU.key()) ? List.of() : List.of("--device", device);
    }

    /** Returns the named script in this script's folder, if it exists. */
    Optional<TorchBaseline> sibling(String name) {
        Path other = script.resolveSibling(name);
        return Files.isReadable(other) ? Optional.of(new TorchBaseline(python, other)) : Optional.empty();
    }

    /**
     * Returns the baseline libraries that the interpreter has installed. This script must be
     * {@code bench/model_baseline.py}.
     */
    Set<String> installedLibraries(Path folder) throws IOException {
        Set<String> installedLibraries = new LinkedHashSet<>();
        run(List.of("--case", "known"), Map.of(), folder)
                .path("known")
                .forEach(name -> installedLibraries.add(name.asText()));
        return installedLibraries;
    }

    /**
     * Times generation for each batch size. Returns the seconds until the {@code first} token and until {@code all}
     * tokens, keyed by batch size.
     */
    JsonNode generate(
            String program,
            Path model,
            int threads,
            int promptTokens,
            int newTokens,
            List<Integer> batchSizes,
            Path folder)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--case", program, "--model", model.toString()));
        arguments.addAll(List.of(
                "--threads",
                Integer.toString(threads),
                "--seq",
                Integer.toString(promptTokens),
                "--new-tokens",
                Integer.toString(newTokens),
                "--texts"));
        batchSizes.forEach(number -> arguments.add(Integer.toString(number)));
        if (program.equals("llama.cpp")) {
            arguments.addAll(List.of("--gguf", RandomModelExport.gguf(model).toString()));
        }
        return run(arguments, offlineEnvironment(folder), folder).path("seconds");
    }

    /**
     * Runs SFT with transformers.
     *
     * @param firstLoss the loss of our first step on the same rows
     * @throws BenchFailure if the baseline's first loss differs
     */
    JsonNode runSft(
            Path model,
            int loraRank,
            TrainSpec.Precision precision,
            Path rows,
            int threads,
            int microBatch,
            int batch,
            double firstLoss,
            Path folder)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--case", "sft", "--rows", rows.toString()));
        arguments.addAll(List.of("--model", model.toAbsolutePath().toString(), "--threads", Integer.toString(threads)));
        arguments.addAll(List.of("--micro", Integer.toString(microBatch), "--batch", Integer.toString(batch)));
        arguments.addAll(List.of("--lora", Integer.toString(loraRank)));
        boolean isBf16 = precision == TrainSpec.Precision.BF16_MIXED;
        arguments.addAll(List.of("--dtype", isBf16 ? "bfloat16" : "float32"));
        JsonNode measured = run(arguments, offlineEnvironment(folder), folder);
        double theirLoss = measured.path("first_loss").asDouble();
        if (!(Math.abs(theirLoss - firstLoss) < (isBf16 ? BF16_LOSS_TOLERANCE * firstLoss : LOSS_TOLERANCE))) {
            throw new BenchFailure("the first step's loss is " + firstLoss + " here and " + theirLoss
                    + " with transformers: they did not do the same training, so their rates cannot be compared");
        }
        return measured;
    }

    /** Whether the interpreter starts and has transformers. This script must be {@code bench/model_baseline.py}. */
    public boolean hasTransformers(Path folder) throws IOException {
        try {
            return installedLibraries(folder).contains("transformers");
        } catch (BenchFailure noPython) {
            return false;
        }
    }

    /** Returns an environment that keeps Hugging Face libraries offline, with their cache in {@code folder}. */
    static Map<String, String> offlineEnvironment(Path folder) {
        return Map.of("HF_HOME", folder.resolve("hf").toString(), "HF_HUB_OFFLINE", "1", "HF_DATASETS_OFFLINE", "1");
    }

    /** Runs the script and parses its last line. */
    JsonNode run(List<String> arguments, Map<String, String> environment, Path folder) throws IOException {
        List<String> command = new ArrayList<>(List.of(python, script.toString()));
        command.addAll(arguments);
        ChildRun child = ChildRun.of(command, environment, folder, folder.resolve("python.log"));
        try {
            return JSON.readTree(child.lastLine());
        } catch (com.fasterxml.jackson.core.JsonProcessingException e) {
            throw new BenchFailure(script + " did not end with a line of JSON but with: " + child.lastLine(), e);
        }
    }
}
