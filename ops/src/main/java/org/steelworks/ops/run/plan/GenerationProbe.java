package org.steelworks.ops.run.plan;

import java.io.IOException;
import java.util.Set;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.generate.BatchGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.TorchDecoder;
import org.steelworks.gpu.generate.VectorDecoder;
import org.steelworks.gpu.generate.WritingListener;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.PacePlan.Shape;
import org.steelworks.gpu.plan.RolloutRule;
import org.steelworks.gpu.selftest.TrainingRate;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.vector.KernelChoice;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.VectorModel;

/** Estimates a run's generation time by benchmarking one- and two-layer versions of its model. */
final class GenerationProbe {
    private static final int FEW = 4;
    private static final int MANY = 20;
    private static final int LONGEST = 512;
    private static final long SEED = 1;

    private static final WritingListener NOBODY = new WritingListener() {
        @Override
        public boolean onToken(Completion.Token token) {
            return true;
        }

        @Override
        public void onEnd(Completion.End end) {}

        @Override
        public void onFailure(RuntimeException cause) {
            throw cause;
        }
    };

    private GenerationProbe() {}

    /**
     * Estimates the seconds for all completions of one prompt, if none ends early. The measurement takes a few seconds.
     */
    static double measure(RunSpec.Training run, Shape shape) {
        try (DeviceThread device = DeviceThread.start(
                Placement.of(run.train().device()),
                new DeviceSettings(run.cluster().threadsPerWorker(), 1))) {
            return device.call("measure writing", () -> {
                try (KernelLibrary library =
                        KernelLibrary.open(Placement.of(run.train().device()))) {
                    double one = token(library, run, 1, shape.smallVocab());
                    double layer = Math.max(0, token(library, run, 2, shape.smallVocab()) - one);
                    double wider = Math.max(0, token(library, run, 1, shape.largeVocab()) - one);
                    ModelSpec model = run.model().spec();
                    double words = (double) (model.vocabSize() - shape.smallVocab())
                            / Math.max(1, shape.largeVocab() - shape.smallVocab());
                    return run.objective().grpo().newTokens()
                            * (one + layer * (model.layers() - 1) + wider * Math.max(0, words));
                }
            });
        }
    }

    /** Measures the seconds of one decoding step for all completions of a prompt, at half the completion length. */
    private static double token(KernelLibrary library, RunSpec.Training run, int layers, int vocab) throws IOException {
        ParameterTable table = ParameterTable.of(run.model().spec().base().withSize(layers, vocab));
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
                return token(new VectorDecoder(model, 0), run.objective().grpo(), prompts);
            }
        }
        try (SteelDecoder decoder = new SteelDecoder(library, table, run.train().precision());
                DeviceVectors weights = decoder.bind(initial)) {
            return token(new TorchDecoder(decoder, weights, 0), run.objective().grpo(), prompts);
        }
    }

    private static double token(Decoder<?> decoder, ObjectiveSpec.Grpo grpo, int prompts) {
        int most = Math.min(LONGEST, decoder.spec().maxPositions() - MANY);
        int[] prompt = new int[Math.max(1, Math.min(grpo.promptTokens() + grpo.newTokens() / 2, most))];
        int rows = prompts * grpo.completions();
        write(decoder, grpo, prompt, rows, MANY);
        double more = write(decoder, grpo, prompt, rows, MANY) - write(decoder, grpo, prompt, rows, FEW);
        return Math.max(0, more) / (MANY - FEW) / prompts;
    }

    private static double write(Decoder<?> decoder, ObjectiveSpec.Grpo grpo, int[] prompt, int rows, int tokens) {
        long beganNs = System.nanoTime();
        try (BatchGenerator<?> generator = new BatchGenerator<>(decoder, rows)) {
            Sampling sampling = new Sampling(grpo.temperature(), 0, grpo.topP(), 1, SEED);
            for (int answer = 0; answer < rows; answer++) {
                generator.begin(prompt, new Generator.Request(tokens, sampling, Set.of()), NOBODY, () -> false);
            }
            while (generator.open() > 0) {
                generator.advance();
            }
        }
        return (System.nanoTime() - beganNs) / 1e9;
    }
}
