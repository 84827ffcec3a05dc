package org.steelworks.ops.run.report;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.EndTokenMove;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExamplePreview;
import org.steelworks.data.finetune.example.RowsRequest;
import org.steelworks.data.shard.ShardFile;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.eval.inference.Continuation;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.ops.run.finetune.TuningExamples;
import org.steelworks.text.tokens.Tokenizer;

/**
 * A model's cross-entropy on the trained tokens of the first held-out rows. A run validates only its student, so this
 * measurement compares a student with its teacher.
 *
 * @param rows the number of examples, or of blocks for documents
 */
public record HeldOutLoss(int rows, double mean) {
    private static final int MAX_ROWS = 512;

    /**
     * Returns null if no held-out row has a trained token.
     *
     * @param allowsMore receives the number of rows that are scored so far
     */
    static @Nullable HeldOutLoss of(LanguageModel model, RunSpec.Training run, IntPredicate allowsMore)
            throws IOException {
        return of(model, run, allowsMore, Optional.empty());
    }

    /** @param move gives the end of an answer the probability of the teacher's own end tokens, as training does */
    static @Nullable HeldOutLoss of(
            LanguageModel model, RunSpec.Training run, IntPredicate allowsMore, Optional<EndTokenMove> move)
            throws IOException {
        List<int[]> rows = run.kind().isFineTuning() ? examples(run) : blocks(run);
        int scored = 0;
        long tokens = 0;
        double logProb = 0;
        while (scored < rows.size() && allowsMore.test(scored)) {
            int[] row = rows.get(scored++);
            tokens += targets(row);
            logProb += model.likelihoods(continuations(row), () -> false).stream()
                    .mapToDouble(Likelihood::logProb)
                    .sum();
            if (move.isPresent()) {
                logProb += gainAtEnds(model, row, move.get());
            }
        }
        return scored == 0 ? null : new HeldOutLoss(scored, -logProb / tokens);
    }

    /** Returns how much the move raises the log-probability of a row. */
    private static double gainAtEnds(LanguageModel model, int[] row, EndTokenMove move) {
        int[] ids = Arrays.stream(row).map(MarkedToken::id).toArray();
        double gain = 0;
        for (int i = 1; i < row.length; i++) {
            if (MarkedToken.isTarget(row[i]) && ids[i] == move.to()) {
                List<Continuation> endings = new ArrayList<>(List.of(new Continuation(Arrays.copyOf(ids, i + 1), i)));
                for (int end : move.from()) {
                    int[] ended = Arrays.copyOf(ids, i + 1);
                    ended[i] = end;
                    endings.add(new Continuation(ended, i));
                }
                List<Likelihood> likelihoods = model.likelihoods(endings, () -> false);
                double given = likelihoods.get(0).logProb();
                gain += Math.log(likelihoods.stream()
                        .mapToDouble(ending -> Math.exp(ending.logProb() - given))
                        .sum());
            }
        }
        return gain;
    }

    private static long targets(int[] row) {
        return Arrays.stream(row).skip(1).filter(MarkedToken::isTarget).count();
    }

    /** Returns each run of trained tokens with its context. */
    private static List<Continuation> continuations(int[] row) {
        int[] ids = Arrays.stream(row).map(MarkedToken::id).toArray();
        List<Continuation> continuations = new ArrayList<>();
        for (int from = 1; from < row.length; from++) {
            int to = from;
            while (to < row.length && MarkedToken.isTarget(row[to])) {
                to++;
            }
            if (to > from) {
                continuations.add(new Continuation(Arrays.copyOf(ids, to), from));
                from = to;
            }
        }
        return continuations;
    }

    /** The rows do not depend on the sequence length, which planning chooses after the first measurement. */
    private static List<int[]> examples(RunSpec.Training run) throws IOException {
        ExamplesSpec heldOut =
                run.examples().withSources(List.of(), run.examples().validation());
        RowsRequest request = TuningExamples.unlimited(run, heldOut);
        int contextLength = ModelSizes.contextLength(run);
        List<int[]> rows = new ArrayList<>();
        try (Tokenizer tokenizer = Tokenizer.open(request.tokenizer())) {
            new ExamplePreview(request).forEach(tokenizer, example -> {
                int[] row = example.rows().get(0);
                if (rows.size() < MAX_ROWS && row.length <= contextLength && targets(row) > 0) {
                    rows.add(row);
                }
            });
        }
        return rows;
    }

    private static List<int[]> blocks(RunSpec.Training run) throws IOException {
        List<int[]> rows = new ArrayList<>();
        if (run.data().validation().isEmpty()) {
            return rows;
        }
        Path dir = Path.of(run.data().validation().get(0).path());
        ShardIndex index = ShardIndex.read(dir);
        int[] block = new int[index.blockLength()];
        try (ShardFile shard = ShardFile.open(dir.resolve(index.shards().get(0).file()), block.length)) {
            for (long i = 0; i < Math.min(MAX_ROWS, shard.blocks()); i++) {
                shard.read(i, block, 0);
                int[] row = Arrays.stream(block)
                        .map(id -> id == run.train().ignoreIndex() ? MarkedToken.context(id) : MarkedToken.target(id))
                        .toArray();
                if (targets(row) > 0) {
                    rows.add(row);
                }
            }
        }
        return rows;
    }
}
