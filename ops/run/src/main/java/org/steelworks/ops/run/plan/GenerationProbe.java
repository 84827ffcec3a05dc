package org.steelworks.ops.run.plan;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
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
import org.steelworks.gpu.generate.VectorDecoder;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.plan.RolloutRule;
import org.steelworks.gpu.plan.ThroughputPlan.BenchmarkShape;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.train.RolloutTrial;
import org.steelworks.gpu.vector.KernelChoice;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.VectorModel;
import org.steelworks.ops.run.finetune.Workload;

/** Estimates a run's generation time by benchmarking one- and two-layer versions of its model. */
final class GenerationProbe {
    private static final int SHORT_RUN_TOKENS = 4;
    private static final int LONG_RUN_TOKENS = 20;
    private static final int MAX_PROMPT_TOKENS = 512;

    /** The time of a larger batch on a CPU is proportional to its rows. */
    private static final int MAX_CPU_ROWS = 16;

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
     * The answers that are generated together.
     *
     * @param perMicroBatch the number of such batches in a micro-batch
     */
    private record Batch(
            int rows,
            double perMicroBatch,
            int promptTokens,
            int answerTokens,
            Sampling sampling,
            Arithmetic arithmetic) {
        static Batch of(RunSpec.Training run, Workload workload) {
            boolean cuda = run.train().device() == TrainSpec.Device.CUDA;
            Workload.Sampled sampled = workload.sampled();
            if (sampled != null) {
                int rows = (int) Math.ceil(cuda ? sampled.answers() : Math.min(MAX_CPU_ROWS, sampled.answers()));
                double temperature = run.train().distill().orElseThrow().temperature();
                return new Batch(
                        rows,
                        sampled.answers() / rows,
                        sampled.promptTokens(),
                        sampled.answerTokens(),
                        new Sampling(temperature, 0, 1, 1, SEED),
                        workload.arithmetic());
            }
            ObjectiveSpec.Grpo grpo = run.objective().grpo();
            // a GPU generates for all prompts of a micro-batch at once
            int prompts = cuda ? run.train().microBatch() : 1;
            return new Batch(
                    prompts * grpo.completions(),
                    (double) run.train().microBatch() / prompts,
                    grpo.promptTokens(),
                    grpo.newTokens(),
                    new Sampling(grpo.temperature(), 0, grpo.topP(), 1, SEED),
                    workload.arithmetic());
        }
    }

    /**
     * Estimates the seconds for all answers of one micro-batch, if none ends early. The measurement takes a few seconds.
     * Returns 0 if the run generates nothing.
     */
    static double measure(RunSpec.Training run, Workload workload, BenchmarkShape shape) {
        if (!run.traits().hasRollouts()) {
            return 0;
        }
        Batch batch = Batch.of(run, workload);
        try (DeviceThread device = DeviceThread.start(
                Placement.of(run.train().device()),
                new DeviceSettings(run.cluster().threadsPerWorker(), 1))) {
            return device.call("measure writing", () -> {
                try (KernelLibrary library =
                        KernelLibrary.open(Placement.of(run.train().device()))) {
                    return batch.perMicroBatch() * batch.answerTokens() * secondsPerToken(library, run, batch, shape);
                }
            });
        }
    }

    /** Extrapolates from layers of the commonest type, and corrects that with one layer of each other type. */
    private static double secondsPerToken(
            KernelLibrary library, RunSpec.Training run, Batch batch, BenchmarkShape shape) throws IOException {
        ModelSpec model = run.model().spec();
        LayerType common = LayerSamples.commonestType(model);
        double oneLayerSeconds = secondsPerToken(library, run, batch, common, 1, shape.smallVocab());
        double perLayerSeconds =
                Math.max(0, secondsPerToken(library, run, batch, common, 2, shape.smallVocab()) - oneLayerSeconds);
        double extraVocabSeconds =
                Math.max(0, secondsPerToken(library, run, batch, common, 1, shape.largeVocab()) - oneLayerSeconds);
        double layerSeconds = perLayerSeconds * (model.layers() - 1);
        for (Map.Entry<LayerType, Integer> count : LayerSamples.counts(model).entrySet()) {
            if (count.getKey() != common) {
                double extra =
                        secondsPerToken(library, run, batch, count.getKey(), 1, shape.smallVocab()) - oneLayerSeconds;
                layerSeconds += count.getValue() * Math.max(-perLayerSeconds, extra);
            }
        }
        double vocabScale = (double) (model.vocabSize() - shape.smallVocab())
                / Math.max(1, shape.largeVocab() - shape.smallVocab());
        return oneLayerSeconds + layerSeconds + extraVocabSeconds * Math.max(0, vocabScale);
    }

    /** Measures the seconds of one decoding step for a batch, at half the length of its answers. */
    private static double secondsPerToken(
            KernelLibrary library, RunSpec.Training run, Batch batch, LayerType type, int layers, int vocab)
            throws IOException {
        ModelSpec model = LayerSamples.ofType(run.model().spec(), type, layers, vocab);
        int maxPromptTokens = Math.min(MAX_PROMPT_TOKENS, model.maxPositions() - LONG_RUN_TOKENS);
        int[] prompt = new int[Math.max(1, Math.min(batch.promptTokens() + batch.answerTokens() / 2, maxPromptTokens))];
        if (RolloutRule.usesCpuDecoder(model, run.train()) && KernelChoice.hasFma()) {
            ParameterTable table = ParameterTable.of(model.base());
            PackedWeights packed = new PackedWeights(table, false);
            packed.fill(PackedWeights.Source.of(FlatVectors.initial(table, SEED)));
            packed.awaitVectorKernels();
            try (VectorModel decoder = new VectorModel(packed, library.threads())) {
                return secondsPerToken(tokens -> generate(new VectorDecoder(decoder, 0), batch, prompt, tokens));
            }
        }
        ParameterTable table = ParameterTable.of(model);
        int positions = Math.max(run.data().sequenceLength(), MAX_PROMPT_TOKENS + LONG_RUN_TOKENS);
        try (RolloutTrial trial = new RolloutTrial(
                library,
                table,
                run.train().precision(),
                batch.arithmetic(),
                positions,
                new RepeatingWeights(table, SEED))) {
            return secondsPerToken(tokens -> trial.generate(prompt, batch.sampling(), batch.rows(), tokens));
        }
    }

    /** @param generation generates answers of the given length */
    private static double secondsPerToken(IntConsumer generation) {
        generation.accept(LONG_RUN_TOKENS);
        double extraSeconds = seconds(generation, LONG_RUN_TOKENS) - seconds(generation, SHORT_RUN_TOKENS);
        return Math.max(0, extraSeconds) / (LONG_RUN_TOKENS - SHORT_RUN_TOKENS);
    }

    private static double seconds(IntConsumer generation, int tokens) {
        long startNs = System.nanoTime();
        generation.accept(tokens);
        return (System.nanoTime() - startNs) / 1e9;
    }

    private static void generate(Decoder<?> decoder, Batch batch, int[] prompt, int tokens) {
        try (BatchGenerator<?> generator = new BatchGenerator<>(decoder, batch.rows())) {
            for (int answer = 0; answer < batch.rows(); answer++) {
                generator.add(
                        prompt, new Generator.Request(tokens, batch.sampling(), Set.of()), NO_OP_LISTENER, () -> false);
            }
            while (generator.activeCount() > 0) {
                generator.advance();
            }
        }
    }
}
