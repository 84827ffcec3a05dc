package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.ShardSet;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.score.SampleMean;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.gpu.model.MicroBatchLoss;

/**
 * Computes the mean cross-entropy over a folder of shards. Blocks are scored one at a time in index order, so the
 * result does not depend on a batch size. Padding targets are ignored.
 */
final class PerplexityRun implements LikelihoodRun {
    private static final String LOSS = "loss";
    private static final String TARGETS = "targets";

    private final LanguageModel model;
    private final ShardSet shards;
    private final ShardIndex index;
    private final boolean lacksBos;
    private final long totalBlocks;
    private final long samples;

    private PerplexityRun(LanguageModel model, ShardSet shards, ShardIndex index, boolean lacksBos, long limit) {
        this.model = model;
        this.shards = shards;
        this.index = index;
        this.lacksBos = lacksBos;
        this.totalBlocks = shards.members().stream()
                .mapToLong(member -> member.entry().blocks())
                .sum();
        this.samples = Math.min(limit, totalBlocks);
    }

    /** Opens the shards and checks that they were packed for the model. */
    static PerplexityRun open(Path folder, LanguageModel model, EvalSpec spec) throws IOException {
        if (!Files.isRegularFile(folder.resolve(ShardIndex.FILE))) {
            throw new NoSuchFileException(folder.resolve(ShardIndex.FILE) + ": there is no such file; task ppl reads a"
                    + " folder that steel pack has written");
        }
        ShardIndex index = ShardIndex.read(folder);
        int length = index.blockLength() - 1;
        if (length > model.spec().maxPositions()) {
            throw new InvalidShard(folder + ": its blocks are sequences of " + length + " tokens, but the model "
                    + model.name() + " accepts at most " + model.spec().maxPositions()
                    + ", its " + model.spec().maxPositionsKey() + "; pack with a smaller --block");
        }
        if (model.hasTokenizer() && !model.tokenizer().hasDigest(index.tokenizerDigest())) {
            throw new InvalidShard(folder + ": was packed with the tokenizer " + index.tokenizerDigest()
                    + ", the model's is " + model.tokenizer().digest() + " (" + model.tokenizer()
                    + "); pack the text with the model's tokenizer");
        }
        ShardSet.Requirements expectation =
                new ShardSet.Requirements(index.blockLength(), index.padId(), ShardSet.ShardOrder.AS_PACKED);
        int[] prefix = model.hasTokenizer() ? model.tokenizer().promptPrefix() : new int[0];
        boolean lacksBos = prefix.length > 0
                && PackedWith.of(folder.toString(), index, false).lacksBos(prefix[0]);
        return new PerplexityRun(model, ShardSet.open(List.of(folder), expectation), index, lacksBos, spec.limit());
    }

    @Override
    public String name() {
        return "ppl";
    }

    @Override
    public long samples() {
        return samples;
    }

    @Override
    public String promptHash(long sample) throws IOException {
        int[] block = block(sample);
        ByteBuffer bytes = ByteBuffer.allocate(block.length * Integer.BYTES);
        bytes.asIntBuffer().put(block);
        return Digest128.of(bytes).hex();
    }

    @Override
    public ObjectNode compute(long sample, BooleanSupplier cancelled) throws IOException {
        MicroBatchLoss loss = model.loss(block(sample), index.padId(), cancelled);
        ObjectNode doc = JsonNodeFactory.instance.objectNode();
        doc.put("shard", locate(sample).member().name())
                .put("block", locate(sample).block());
        ObjectNode line = SampleLine.of(sample, doc, "", promptHash(sample));
        line.put("filter", "none");
        line.putArray("metrics").add(LOSS);
        line.put(TARGETS, loss.targetCount());
        line.put("loss_sum", loss.sum());
        if (loss.targetCount() > 0) {
            line.put(LOSS, loss.value());
        }
        return line;
    }

    private record BlockLocation(ShardSet.Member member, long block) {}

    private BlockLocation locate(long sample) {
        long remaining = sample;
        for (ShardSet.Member member : shards.members()) {
            if (remaining < member.entry().blocks()) {
                return new BlockLocation(member, remaining);
            }
            remaining -= member.entry().blocks();
        }
        throw new IllegalArgumentException("there are " + totalBlocks + " blocks, no block " + sample);
    }

    private int[] block(long sample) throws IOException {
        BlockLocation location = locate(sample);
        int[] ids = new int[index.blockLength()];
        location.member().shard().read(location.block(), ids, 0);
        for (int i = 0; i < ids.length; i++) {
            if (ids[i] < 0 || ids[i] >= model.spec().vocabSize()) {
                throw new InvalidShard(location.member().name() + ", block " + location.block() + ", token " + i
                        + ": id "
                        + ids[i] + " is not in the vocabulary of the model " + model.name() + ", whose vocab_size is "
                        + model.spec().vocabSize() + "; pack the text with the model's tokenizer");
            }
        }
        return ids;
    }

    @Override
    public TaskScore score(List<ObjectNode> lines) {
        List<Double> losses = lines.stream()
                .filter(line -> line.has(LOSS))
                .map(line -> line.path(LOSS).doubleValue())
                .toList();
        SampleMean mean = SampleMean.of(losses);
        double sum = 0;
        long targets = 0;
        for (ObjectNode line : lines) {
            sum += line.path("loss_sum").doubleValue();
            targets += line.path(TARGETS).longValue();
        }
        Map<String, Double> metrics = new LinkedHashMap<>();
        metrics.put(LOSS, mean.mean());
        metrics.put("loss_stderr", mean.standardError());
        metrics.put("perplexity", StrictMath.exp(mean.mean()));
        metrics.put("loss_per_token", sum / targets);
        Map<String, Boolean> higherIsBetter = Map.of(LOSS, false, "perplexity", false, "loss_per_token", false);
        return new TaskScore(name(), name(), metrics, higherIsBetter, lines.size(), totalBlocks, 0);
    }

    @Override
    public Optional<String> note(List<ObjectNode> lines) {
        Optional<String> bos = lacksBos
                ? Optional.of("warning: the documents of these shards do not begin with the model's BOS token, so ppl"
                        + " may look too bad. Pack their text again, without --no-bos")
                : Optional.empty();
        return Stream.concat(LikelihoodRun.lookaheadWarning(name(), model).stream(), bos.stream())
                .reduce((first, second) -> first + "\n" + second);
    }

    @Override
    public ObjectNode settings() {
        ObjectNode settings = JsonNodeFactory.instance.objectNode();
        settings.put("task", name()).put("output_type", "loglikelihood_rolling").put("num_fewshot", 0);
        return settings.put("block_length", index.blockLength()).put("ignore_index", index.padId());
    }

    @Override
    public void close() {
        shards.close();
    }
}
