package org.steelworks.ops.run.plan;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.generate.BatchGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.GenerationListener;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.TorchDecoder;
import org.steelworks.gpu.generate.VectorDecoder;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.RolloutRule;
import org.steelworks.gpu.plan.ThroughputPlan.BenchmarkShape;
import org.steelworks.gpu.selftest.TrainingRate;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.vector.KernelChoice;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.VectorModel;

/** Estimates a run's generation time by benchmarking one- and two-layer versions of its model. */
final class GenerationProbe {
    private static final int SHORT_RUN_TOKENS = 4;
    private static final int LONG_RUN_TOKENS = 20;
    private static final int MAX_PROMPT_TOKENS = 512;
    private static final long SEED = 1;

    private static final GenerationListener NO_OP_LISTENER = new GenerationListener() {
        @Override
        public boolean onToken(Completion.Token generated) {
            return true;
        }

        @Override
        public void onEnd(Completion.FinishReason end) {}

        @Override
        public void onFailure(RuntimeException cause) {
            throw cause;
        }
    };

    private GenerationProbe() {}

    /**
     * Estimates the seconds for all completions of one prompt, if none ends early. The measurement takes a few seconds.
     */
    static double measure(RunSpec.Training run, BenchmarkShape shape) {
        try (DeviceThread device = DeviceThread.start(
                Placement.of(run.train().device()),
                new DeviceSettings(run.cluster().threadsPerWorker(), 1))) {
            return device.call("measure writing", () -> {
                try (KernelLibrary library =
                        KernelLibrary.open(Placement.of(run.train().device()))) {
                    return run.traits().rolloutTokens() * secondsPerToken(library, run, shape);
                }
            });
        }
    }

    /** Extrapolates from layers of the commonest type, and corrects that with one layer of each other type. */
    private static double secondsPerToken(KernelLibrary library, RunSpec.Training run, BenchmarkShape shape)
            throws IOException {
        ModelSpec model = run.model().spec();
        LayerType common = LayerSamples.commonestType(model);
        double oneLayerSeconds = secondsPerToken(library, run, common, 1, shape.smallVocab());
        double perLayerSeconds =
                Math.max(0, secondsPerToken(library, run, common, 2, shape.smallVocab()) - oneLayerSeconds);
        double extraVocabSeconds =
                Math.max(0, secondsPerToken(library, run, common, 1, shape.largeVocab()) - oneLayerSeconds);
        double layerSeconds = perLayerSeconds * (model.layers() - 1);
        for (Map.Entry<LayerType, Integer> count : LayerSamples.counts(model).entrySet()) {
            if (count.getKey() != common) {
                double extra = secondsPerToken(library, run, count.getKey(), 1, shape.smallVocab()) - oneLayerSeconds;
                layerSeconds += count.getValue() * Math.max(-perLayerSeconds, extra);
            }
        }
        double vocabScale = (double) (model.vocabSize() - shape.smallVocab())
                / Math.max(1, shape.largeVocab() - shape.smallVocab());
        return oneLayerSeconds + layerSeconds + extraVocabSeconds * Math.max(0, vocabScale);
    }

    /** Measures the seconds of one decoding step for all completions of a prompt, at half the completion length. */
    private static double secondsPerToken(
            KernelLibrary library, RunSpec.Training run, LayerType type, int layers, int vocab) throws IOException {
        ParameterTable table =
                ParameterTable.of(LayerSamples.ofType(run.model().spec().base(), type, layers, vocab));
        boolean cuda = run.train().device() == TrainSpec.Device.CUDA;
        FlatVectors initial =
                cuda ? TrainingRate.weights(table, run.train().precision()) : FlatVectors.initial(table, SEED);
        // a GPU generates for all prompts of a micro-batch at once
        int prompts = cuda ? run.train().microBatch() : 1;
        if (RolloutRule.usesCpuDecoder(table.spec(), run.train()) && KernelChoice.hasFma()) {
            PackedWeights packed = new PackedWeights(table, false);
            packed.fill(PackedWeights.Source.of(initial));
            packed.awaitVectorKernels();
            try (VectorModel model = new VectorModel(packed, library.threads())) {
                return secondsPerToken(
                        new VectorDecoder(model, 0), run.objective().grpo(), prompts);
            }
        }
        int positions = Math.max(run.data().sequenceLength(), MAX_PROMPT_TOKENS + LONG_RUN_TOKENS);
        try (SteelDecoder decoder =
                        new SteelDecoder(library, table, run.train().precision(), Arithmetic.NEWEST, positions);
                DeviceVectors weights = decoder.bind(initial)) {
            return secondsPerToken(
                    new TorchDecoder(decoder, weights, 0), run.objective().grpo(), prompts);
        }
    }

    private static double secondsPerToken(Decoder<?> decoder, ObjectiveSpec.Grpo grpo, int prompts) {
        int maxPromptTokens = Math.min(MAX_PROMPT_TOKENS, decoder.spec().maxPositions() - LONG_RUN_TOKENS);
        int[] prompt = new int[Math.max(1, Math.min(grpo.promptTokens() + grpo.newTokens() / 2, maxPromptTokens))];
        int rows = prompts * grpo.completions();
        timeGeneration(decoder, grpo, prompt, rows, LONG_RUN_TOKENS);
        double extraSeconds = timeGeneration(decoder, grpo, prompt, rows, LONG_RUN_TOKENS)
                - timeGeneration(decoder, grpo, prompt, rows, SHORT_RUN_TOKENS);
        return Math.max(0, extraSeconds) / (LONG_RUN_TOKENS - SHORT_RUN_TOKENS) / prompts;
    }

    private static double timeGeneration(
            Decoder<?> decoder, ObjectiveSpec.Grpo grpo, int[] prompt, int rows, int tokens) {
        long startNs = System.nanoTime();
        try (BatchGenerator<?> generator = new BatchGenerator<>(decoder, rows)) {
            Sampling sampling = new Sampling(grpo.temperature(), 0, grpo.topP(), 1, SEED);
            for (int answer = 0; answer < rows; answer++) {
                generator.add(prompt, new Generator.Request(tokens, sampling, Set.of()), NO_OP_LISTENER, () -> false);
            }
            while (generator.activeCount() > 0) {
                generator.advance();
            }
        }
        return (System.nanoTime() - startNs) / 1e9;
    }
}
