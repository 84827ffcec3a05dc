package org.steelworks.ops.cli.model;

import java.util.Optional;
import org.steelworks.eval.inference.GenerationDefaults;
import org.steelworks.gpu.generate.LogitAdjustments;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Option;

/**
 * The sampling options. Unset values come from the model's {@code generation_config.json}, then from the defaults of
 * transformers. Decoding is greedy unless an option or that file enables sampling.
 */
final class SamplingOptions {
    @Option(names = "--greedy", description = "Greedy decoding: always pick the most likely token.")
    private boolean greedy;

    @Option(names = "--temperature", paramLabel = "X", description = "Sampling temperature. 0 is the same as --greedy.")
    private Double temperature;

    @Option(
            names = "--top-k",
            paramLabel = "K",
            description = "Top-k sampling: keep the K most likely tokens. 0 keeps all.")
    private Integer topK;

    @Option(
            names = "--top-p",
            paramLabel = "P",
            description = "Nucleus sampling: keep the most likely tokens up to cumulative probability P.")
    private Double topP;

    @Option(
            names = "--min-p",
            paramLabel = "P",
            description = "Min-p sampling: keep the tokens that are at least P times as likely as the most likely one.")
    private Double minP;

    @Option(
            names = "--repetition-penalty",
            paramLabel = "X",
            description = "Penalty for tokens that have already occurred. 1 turns it off.")
    private Double repetitionPenalty;

    @Option(names = "--seed", paramLabel = "N", description = "Random seed for sampling (default: ${DEFAULT-VALUE}).")
    private long seed;

    /** Refuses wrong options before a model is loaded. */
    void check() {
        of(GenerationDefaults.GREEDY);
    }

    Sampling of(GenerationDefaults defaults) {
        if (greedy && (temperature != null || topK != null || topP != null || minP != null)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--greedy picks the most likely token, so it cannot be combined with --temperature, --top-k,"
                            + " --top-p or --min-p");
        }
        if (greedy) {
            return new Sampling(0, 0, 1, repetitionPenalty == null ? 1 : repetitionPenalty, seed);
        }
        GenerationDefaults.Overrides overrides = new GenerationDefaults.Overrides(
                Optional.ofNullable(temperature),
                Optional.ofNullable(topK),
                Optional.ofNullable(topP),
                Optional.ofNullable(minP),
                Optional.ofNullable(repetitionPenalty));
        return defaults.sampling(overrides, seed, LogitAdjustments.NONE);
    }
}
