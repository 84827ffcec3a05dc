package org.steelworks.ops.cli.model;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.eval.inference.GenerationDefaults;
import org.steelworks.gpu.generate.Adjustments;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Option;

/**
 * How tokens are chosen. What is not said on the command line comes from the model's {@code generation_config.json},
 * then from the defaults of transformers. Without any option of sampling, and where that file does not ask for it, the
 * most likely token is taken.
 */
final class SamplingOptions {
    @Option(names = "--greedy", description = "Always take the most likely token.")
    private boolean greedy;

    @Option(names = "--temperature", paramLabel = "X", description = "Divide the logits by X; 0 is --greedy.")
    private Double temperature;

    @Option(names = "--top-k", paramLabel = "K", description = "Keep the K most likely tokens; 0 keeps all.")
    private Integer topK;

    @Option(names = "--top-p", paramLabel = "P", description = "Keep the most likely tokens that reach probability P.")
    private Double topP;

    @Option(
            names = "--repetition-penalty",
            paramLabel = "X",
            description = "Make tokens that occurred already less likely; 1 is off.")
    private Double repetitionPenalty;

    @Option(names = "--seed", paramLabel = "N", description = "Seed of the draws (default: ${DEFAULT-VALUE}).")
    private long seed;

    Sampling of(Path model) throws IOException {
        if (greedy && (temperature != null || topK != null || topP != null)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--greedy takes the most likely token: leave out --temperature, --top-k and --top-p, or --greedy");
        }
        if (greedy) {
            return new Sampling(0, 0, 1, repetitionPenalty == null ? 1 : repetitionPenalty, seed);
        }
        GenerationDefaults.Wish wish = new GenerationDefaults.Wish(
                Optional.ofNullable(temperature),
                Optional.ofNullable(topK),
                Optional.ofNullable(topP),
                Optional.ofNullable(repetitionPenalty));
        return GenerationDefaults.of(model).sampling(wish, seed, Adjustments.NONE);
    }
}
