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
 * What an {@link EvalMain} does for DPO's reference pass. It takes the place of the recipe in an order, because the node may have none
 * of the recipe's files. The task of each later order has the tokens of the pairs before the order's end, in Base64.
 *
 * @param source the name under which the control node offers the model's files
 * @param model their folder
 */
record ReferenceWork(String source, String model, ReferenceScorer.Settings settings, int pairBytes) {
    private static final String PREFIX = "reference ";

    /** Empty for the recipe of an evaluation or a verification. */
    static Optional<ReferenceWork> read(String recipe) throws IOException {
        return recipe.startsWith(PREFIX)
                ? Optional.of(JSON.readValue(recipe.substring(PREFIX.length()), ReferenceWork.class))
                : Optional.empty();
    }

    String write() {
        return PREFIX + EvalMain.line(this);
    }

    ReferenceWork withModel(Path copy) {
        return new ReferenceWork(source, copy.toString(), settings, pairBytes);
    }

    /** The scores in an answer. */
    static double[] scores(String line) {
        return Arrays.stream(line.split(" ")).mapToDouble(Double::parseDouble).toArray();
    }

    /** Loads the model, then answers until it is interrupted. */
    void answer(VerifyWork.Asks asks, Consumer<String> answers) throws IOException, InterruptedException {
        try (ReferenceScorer scorer = new ReferenceScorer(settings, Path.of(model))) {
            answers.accept(EvalMain.ABOUT + scorer.identity());
            int[] pair = new int[pairBytes / Integer.BYTES];
            while (true) {
                EvalMain.Ask ask = asks.next();
                IntBuffer tokens =
                        ByteBuffer.wrap(Base64.getDecoder().decode(ask.task())).asIntBuffer();
                for (long number = ask.from(); number < ask.to(); number++) {
                    tokens.get(tokens.limit() - (int) (ask.to() - number) * pair.length, pair);
                    double[] scores = scorer.score(pair, 2);
                    answers.accept(EvalMain.SAMPLE + number + " " + Double.toHexString(scores[0]) + " "
                            + Double.toHexString(scores[1]));
                }
            }
        }
    }
}
