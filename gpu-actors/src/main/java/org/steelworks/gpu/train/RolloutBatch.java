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
 * Generates the answers of several groups in one batch. Each prompt is prefilled once, and finished answers leave the
 * batch. An answer's bits therefore depend on the other answers. This is still deterministic, because the whole batch
 * belongs to one leaf. Device thread only.
 */
final class RolloutBatch implements AutoCloseable {
    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final int newTokens;
    private final Set<Integer> ends;
    private final BooleanSupplier cancelled;
    private final int vocabulary;
    private final List<Row> open = new ArrayList<>();

    /** The prompt and the answer so far. */
    private final class Row {
        private final int promptLength;
        private final Sampling sampling;
        private final int[] tokens;
        private final KvCache cache;
        private int length;

        Row(int[] prompt, Sampling sampling) {
            this.promptLength = prompt.length;
            this.sampling = sampling;
            int room = BatchGenerator.room(decoder.table().spec(), prompt.length, newTokens);
            this.tokens = Arrays.copyOf(prompt, prompt.length + room);
            this.cache = decoder.cache(tokens.length - 1);
            this.length = prompt.length;
        }

        void draw(ByteBuffer logits, int row) {
            float[] own = new float[vocabulary];
            logits.asFloatBuffer().get(row * vocabulary, own);
            tokens[length] = SamplingRule.next(own, Arrays.copyOf(tokens, length), sampling, length - promptLength);
            length++;
        }

        int last() {
            return tokens[length - 1];
        }

        boolean finished() {
            return length == tokens.length || ends.contains(last());
        }

        Answer answer() {
            return new Answer(Arrays.copyOfRange(tokens, promptLength, length), ends.contains(last()));
        }
    }

    RolloutBatch(
            SteelDecoder decoder, DeviceVectors weights, int newTokens, Set<Integer> ends, BooleanSupplier cancelled) {
        this.decoder = decoder;
        this.weights = weights;
        this.newTokens = newTokens;
        this.ends = ends;
        this.cancelled = cancelled;
        this.vocabulary = decoder.table().spec().vocabSize();
    }

    /** The answers of each group. */
    List<List<Answer>> generate(List<Rollouts.Group> groups) {
        long rows = groups.stream().mapToLong(group -> group.draws().size()).sum();
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, rows * vocabulary);
        decoder.reserveCaches(groups.stream()
                .mapToLong(group -> (long) group.draws().size()
                        * BatchGenerator.capacity(decoder.table().spec(), group.prompt().length, newTokens))
                .sum());
        List<List<Row>> all =
                groups.stream().map(group -> prefill(group, logits)).toList();
        dropFinished();
        while (!open.isEmpty()) {
            int[] ids = open.stream().mapToInt(Row::last).toArray();
            List<KvCache> caches = open.stream().map(row -> row.cache).toList();
            decoder.step(ids, weights, caches, ids.length, firstRows(logits, ids.length), cancelled);
            for (int i = 0; i < ids.length; i++) {
                open.get(i).draw(logits, i);
            }
            dropFinished();
        }
        return all.stream()
                .map(group -> group.stream().map(Row::answer).toList())
                .toList();
    }

    /** Prefills a prompt, copies its KV cache to each answer, and samples their first tokens. */
    private List<Row> prefill(Rollouts.Group group, ByteBuffer logits) {
        int first = open.size();
        group.draws().forEach(sampling -> open.add(new Row(group.prompt(), sampling)));
        List<Row> rows = List.copyOf(open.subList(first, open.size()));
        KvCache read = rows.get(0).cache;
        try (DeviceTensor h = decoder.read(group.prompt(), weights, read, cancelled)) {
            decoder.logitsBehind(h, weights, firstRows(logits, 1), cancelled);
        }
        rows.stream().skip(1).forEach(row -> decoder.copy(read, row.cache, group.prompt().length));
        rows.forEach(row -> row.draw(logits, 0));
        return rows;
    }

    private ByteBuffer firstRows(ByteBuffer logits, int rows) {
        return logits.slice(0, rows * vocabulary * Float.BYTES).order(logits.order());
    }

    private void dropFinished() {
        open.stream().filter(Row::finished).forEach(row -> row.cache.close());
        open.removeIf(Row::finished);
    }

    @Override
    public void close() {
        open.forEach(row -> row.cache.close());
        open.clear();
    }
}
