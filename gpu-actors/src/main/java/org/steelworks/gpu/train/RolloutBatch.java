package org.steelworks.gpu.train;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.steelworks.core.reward.RewardFunction.Answer;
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
    private final RowSampler sampler;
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

        void sample(float[] logits) {
            tokens[length] = SamplingRule.next(logits, Arrays.copyOf(tokens, length), sampling, length - promptLength);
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

    RolloutBatch(
            SteelDecoder decoder,
            DeviceVectors weights,
            RowSampler sampler,
            Set<Integer> stopIds,
            BooleanSupplier cancelled) {
        this.decoder = decoder;
        this.weights = weights;
        this.stopIds = stopIds;
        this.cancelled = cancelled;
        this.sampler = sampler;
    }

    /** Generates and returns the completions of each group. */
    List<List<Answer>> generate(List<Rollouts.Group> groups) {
        // The buffer grows at most once for a batch.
        sampler.logits(
                groups.stream().mapToInt(group -> group.samplings().size()).sum());
        decoder.reserveCaches(groups.stream()
                .mapToLong(group -> (long) group.samplings().size()
                        * BatchGenerator.capacity(decoder.table().spec(), group.prompt().length, group.maxNewTokens()))
                .sum());
        List<List<Row>> groupRows = groups.stream().map(this::prefill).toList();
        dropFinished();
        while (!active.isEmpty()) {
            int[] ids = active.stream().mapToInt(Row::lastToken).toArray();
            List<KvCache> caches = active.stream().map(row -> row.cache).toList();
            decoder.decodeStep(ids, weights, caches, ids.length, sampler.logits(ids.length), cancelled);
            sampler.sample(
                    ids.length, row -> row, (logits, row) -> active.get(row).sample(logits));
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
    private List<Row> prefill(Rollouts.Group group) {
        int first = active.size();
        group.samplings().forEach(sampling -> active.add(new Row(group.prompt(), sampling, group.maxNewTokens())));
        List<Row> rows = List.copyOf(active.subList(first, active.size()));
        KvCache promptCache = rows.get(0).cache;
        try (DeviceTensor hiddenStates = decoder.prefill(group.prompt(), weights, promptCache, cancelled)) {
            decoder.nextTokenLogits(hiddenStates, weights, sampler.logits(1), cancelled);
        }
        rows.stream().skip(1).forEach(row -> decoder.copyCachePrefix(promptCache, row.cache, group.prompt().length));
        sampler.sample(rows.size(), row -> 0, (logits, row) -> rows.get(row).sample(logits));
        return rows;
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
