package org.steelworks.gpu.train;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.generate.BatchGenerator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.SamplingRule;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * Generates the completions of several groups in one batch. Each prompt is prefilled once, and finished sequences
 * leave the batch. Floating-point results therefore depend on the batch's composition. They are still deterministic,
 * because the whole batch belongs to one leaf. Device thread only.
 */
final class RolloutBatch implements AutoCloseable {
    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final Set<Integer> stopIds;
    private final BooleanSupplier cancelled;
    private final int vocabSize;
    private final List<Row> active = new ArrayList<>();

    /** One sequence in the batch: its prompt, generated tokens and KV cache. */
    private final class Row {
        private final int promptLength;
        private final Sampling sampling;
        private final int[] tokens;
        private final KvCache cache;
        private int length;

        Row(int[] prompt, Sampling sampling, int maxNewTokens) {
            this.promptLength = prompt.length;
            this.sampling = sampling;
            int tokenLimit = BatchGenerator.newTokenLimit(decoder.table().spec(), prompt.length, maxNewTokens);
            this.tokens = Arrays.copyOf(prompt, prompt.length + tokenLimit);
            this.cache = decoder.cache(tokens.length - 1);
            this.length = prompt.length;
        }

        void sample(ByteBuffer logits, int row) {
            float[] rowLogits = new float[vocabSize];
            logits.asFloatBuffer().get(row * vocabSize, rowLogits);
            tokens[length] =
                    SamplingRule.next(rowLogits, Arrays.copyOf(tokens, length), sampling, length - promptLength);
            length++;
        }

        int lastToken() {
            return tokens[length - 1];
        }

        boolean finished() {
            return length == tokens.length || stopIds.contains(lastToken());
        }

        Answer answer() {
            return new Answer(Arrays.copyOfRange(tokens, promptLength, length), stopIds.contains(lastToken()));
        }
    }

    RolloutBatch(SteelDecoder decoder, DeviceVectors weights, Set<Integer> stopIds, BooleanSupplier cancelled) {
        this.decoder = decoder;
        this.weights = weights;
        this.stopIds = stopIds;
        this.cancelled = cancelled;
        this.vocabSize = decoder.table().spec().vocabSize();
    }

    /** Generates and returns the completions of each group. */
    List<List<Answer>> generate(List<Rollouts.Group> groups) {
        long rows = groups.stream().mapToLong(group -> group.samplings().size()).sum();
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, rows * vocabSize);
        decoder.reserveCaches(groups.stream()
                .mapToLong(group -> (long) group.samplings().size()
                        * BatchGenerator.capacity(decoder.table().spec(), group.prompt().length, group.maxNewTokens()))
                .sum());
        List<List<Row>> groupRows =
                groups.stream().map(group -> prefill(group, logits)).toList();
        dropFinished();
        while (!active.isEmpty()) {
            int[] ids = active.stream().mapToInt(Row::lastToken).toArray();
            List<KvCache> caches = active.stream().map(row -> row.cache).toList();
            decoder.decodeStep(ids, weights, caches, ids.length, firstRows(logits, ids.length), cancelled);
            for (int i = 0; i < ids.length; i++) {
                active.get(i).sample(logits, i);
            }
            dropFinished();
        }
        return groupRows.stream()
                .map(group -> group.stream().map(Row::answer).toList())
                .toList();
    }

    /**
     * Prefills a prompt once, copies its KV cache to every sequence of the group, and samples each sequence's first
     * token.
     */
    private List<Row> prefill(Rollouts.Group group, ByteBuffer logits) {
        int first = active.size();
        group.samplings().forEach(sampling -> active.add(new Row(group.prompt(), sampling, group.maxNewTokens())));
        List<Row> rows = List.copyOf(active.subList(first, active.size()));
        KvCache promptCache = rows.get(0).cache;
        try (DeviceTensor hiddenStates = decoder.prefill(group.prompt(), weights, promptCache, cancelled)) {
            decoder.nextTokenLogits(hiddenStates, weights, firstRows(logits, 1), cancelled);
        }
        rows.stream().skip(1).forEach(row -> decoder.copyCachePrefix(promptCache, row.cache, group.prompt().length));
        rows.forEach(row -> row.sample(logits, 0));
        return rows;
    }

    private ByteBuffer firstRows(ByteBuffer logits, int rows) {
        return logits.slice(0, rows * vocabSize * Float.BYTES).order(logits.order());
    }

    private void dropFinished() {
        active.stream().filter(Row::finished).forEach(row -> row.cache.close());
        active.removeIf(Row::finished);
    }

    @Override
    public void close() {
        active.forEach(row -> row.cache.close());
        active.clear();
    }
}
