package org.steelworks.ops.lab.bench;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;

/**
 * The model and batch shape of a benchmark. The command's defaults give a Steel-LLM model with 50 million parameters.
 *
 * @param intermediate the inner width before division by {@code mlpDivRatio}
 * @param sequenceLength tokens per sequence
 * @param microBatch sequences per micro-batch
 * @param accumulate micro-batches per step
 */
public record BenchModel(
        int hidden,
        int layers,
        int heads,
        int intermediate,
        int experts,
        int mlpDivRatio,
        FeedForwardKind feedForward,
        MlpKind mlp,
        int vocabulary,
        int sequenceLength,
        int microBatch,
        int accumulate) {
    private static final double ROPE_THETA = 1_000_000;

    /** Returns the architecture with a context length of {@code sequence}. */
    public ModelSpec spec() {
        return spec(sequenceLength);
    }

    /** Returns the architecture with the given context length. */
    ModelSpec spec(int positions) {
        boolean raw = feedForward == FeedForwardKind.RAW;
        return ModelSpec.builder()
                .vocabSize(vocabulary)
                .hiddenSize(hidden)
                .layers(layers)
                .maxPositions(positions)
                .heads(heads, heads)
                .feedForward(FeedForwardSpec.steel(feedForward, mlp, intermediate, mlpDivRatio, raw ? 1 : experts, 1))
                .rope(RopeSpec.unscaled(ROPE_THETA))
                .build();
    }

    /** Returns the number of sequences per optimizer step. */
    public int globalBatch() {
        return microBatch * accumulate;
    }

    /** Returns these settings as options of {@code bench/torch_baseline.py}. */
    List<String> arguments() {
        List<String> arguments = new ArrayList<>();
        add(arguments, "--hidden", hidden);
        add(arguments, "--layers", layers);
        add(arguments, "--heads", heads);
        add(arguments, "--intermediate", intermediate);
        add(arguments, "--experts", experts);
        add(arguments, "--div", mlpDivRatio);
        add(arguments, "--vocab", vocabulary);
        add(arguments, "--seq", sequenceLength);
        add(arguments, "--micro", microBatch);
        add(arguments, "--accumulate", accumulate);
        arguments.addAll(List.of("--ffn", feedForward.key(), "--mlp", mlp.key()));
        return arguments;
    }

    private static void add(List<String> arguments, String name, int value) {
        arguments.add(name);
        arguments.add(Integer.toString(value));
    }
}
