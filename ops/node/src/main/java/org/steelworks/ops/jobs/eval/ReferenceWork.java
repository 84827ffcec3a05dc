package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.ops.run.finetune.ReferenceScorer;

/**
 * Describes the work of an {@link EvalMain} that computes DPO reference log-probabilities. It is sent instead of the
 * recipe in the first request, because the node may not have the recipe's files. In later requests, the task field
 * holds the Base64-encoded tokens of the pairs, ending with the request's last pair.
 *
 * @param source the name under which the control node serves the model's files
 * @param model the model folder
 */
record ReferenceWork(String source, String model, ReferenceScorer.Settings settings, int pairBytes) {
    private static final String PREFIX = "reference ";

    /** Parses a request's recipe field. Returns empty if it holds an ordinary evaluation or verification recipe. */
    static Optional<ReferenceWork> parse(String recipe) throws IOException {
        return recipe.startsWith(PREFIX)
                ? Optional.of(JSON.readValue(recipe.substring(PREFIX.length()), ReferenceWork.class))
                : Optional.empty();
    }

    String serialize() {
        return PREFIX + EvalMain.line(this);
    }

    ReferenceWork withModel(Path copy) {
        return new ReferenceWork(source, copy.toString(), settings, pairBytes);
    }

    /** Parses the space-separated scores of a reply. */
    static double[] scores(String line) {
        return Arrays.stream(line.split(" ")).mapToDouble(Double::parseDouble).toArray();
    }

    /** Loads the model, then serves requests until interrupted. */
    void serve(VerifyWork.RequestSource requests, Consumer<String> replies) throws IOException, InterruptedException {
        try (ReferenceScorer scorer = new ReferenceScorer(settings, Path.of(model))) {
            replies.accept(EvalMain.METADATA_PREFIX + scorer.identity());
            int[] pair = new int[pairBytes / Integer.BYTES];
            while (true) {
                EvalMain.SampleRequest request = requests.next();
                IntBuffer tokens = ByteBuffer.wrap(Base64.getDecoder().decode(request.task()))
                        .asIntBuffer();
                for (long pairIndex = request.from(); pairIndex < request.to(); pairIndex++) {
                    tokens.get(tokens.limit() - (int) (request.to() - pairIndex) * pair.length, pair);
                    double[] scores = scorer.score(pair, 2);
                    replies.accept(EvalMain.SAMPLE_PREFIX + pairIndex + " " + Double.toHexString(scores[0]) + " "
                            + Double.toHexString(scores[1]));
                }
            }
        }
    }
}
