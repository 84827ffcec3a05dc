package org.steelworks.gpu.selftest;

import static org.steelworks.gpu.selftest.SelfTestCase.LENGTH;
import static org.steelworks.gpu.selftest.SelfTestCase.VOCABULARY;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.KvCache;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Runs the training, generation and scoring passes of a self-test case on seeded random weights and tokens. Device
 * thread only.
 */
final class SelfTestPasses {
    private static final long SEED = 1;
    private static final int ROWS = 2;
    private static final int PROMPT = 40;
    /**
     * A gradient with fewer elements may be nearly zero, which makes its relative error meaningless. It is compared
     * together with the final norm weight's gradient.
     */
    private static final int FEW_ELEMENTS = 64;

    /** A sentinel far larger than any real gradient value. */
    private static final float OLD_GRADIENT = 1e6f;

    private static final String FINAL_GAIN = "model.norm.weight";

    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final Random random = new Random(SEED);
    private final Map<String, float[]> results = new LinkedHashMap<>();
    private String pass;

    private SelfTestPasses(SteelDecoder decoder, DeviceVectors weights) {
        this.decoder = decoder;
        this.weights = weights;
    }

    /** Runs a test case and returns its gradients, losses and logits by name. */
    static Map<String, float[]> compute(KernelLibrary library, SelfTestCase test) {
        try (SteelDecoder decoder = new SteelDecoder(library, test.table(), test.precision(), test.arithmetic());
                DeviceVectors base = decoder.bind(weights(test.table().base()));
                DeviceVectors adapter = test.table().spec().hasLora() ? decoder.bind(adapter(test.table())) : null) {
            if (adapter != null) {
                adapter.adapt(base);
            }
            SelfTestPasses passes = new SelfTestPasses(decoder, adapter == null ? base : adapter);
            test.passes().stream().sorted().forEach(passes::run);
            return passes.results;
        }
    }

    /** Creates random LoRA weights. B is also random, because A's gradient is zero while B is zero. */
    private static FlatVectors adapter(ParameterTable table) {
        FlatVectors adapter = FlatVectors.zeros(table);
        Random random = new Random(SEED);
        for (ByteBuffer vector : adapter.buffers()) {
            while (vector.hasRemaining()) {
                vector.putFloat((float) (table.spec().initializerRange() * random.nextGaussian()));
            }
        }
        return adapter;
    }

    /**
     * Creates the base weights. In softmoe_v2, a slot is a sum of tokens rather than a mean, so the preceding norm
     * weight is reduced to keep the experts from amplifying rounding errors.
     */
    private static FlatVectors weights(ParameterTable table) {
        FlatVectors weights = FlatVectors.initial(table, SEED);
        if (table.spec().feedForward().kind() == FeedForwardKind.SOFTMOE_V2) {
            FloatBuffer gain = weights.bytes(table.find("model.layers.0.post_attention_layernorm.weight"))
                    .asFloatBuffer();
            while (gain.hasRemaining()) {
                gain.put(1f / 16);
            }
        }
        return weights;
    }

    private void run(SelfTestCase.Pass next) {
        pass = next.name().toLowerCase(Locale.ROOT);
        switch (next) {
            case TEXT -> text();
            case EXAMPLES -> examples();
            case WEIGHTED -> weighted(packedRows());
            case GROUPS -> weighted(groups());
            case GENERATION -> {
                generation();
                neighbours();
            }
            case SCORING -> scoring();
        }
    }

    /** Tests pretraining: accumulates two micro-batches into one gradient, then adds a separately computed gradient. */
    private void text() {
        CausalLmLoss loss = new CausalLmLoss(0, TrainSpec.Loss.Normalize.MICRO_BATCH, 1e-4, 0.1, 0.9);
        MicroBatch longBatch = blocks(LENGTH);
        MicroBatch shortBatch = blocks(PROMPT);
        try (DeviceVectors leaf = dirtyGradient();
                DeviceVectors other = dirtyGradient()) {
            train(shortBatch, loss, new GradientTarget(leaf, false, 0.1));
            train(longBatch, loss, new GradientTarget(leaf, true, 1));
            train(shortBatch, loss, new GradientTarget(other, false, 0.1));
            for (int section = 0; section < decoder.table().sections(); section++) {
                leaf.add(other, section);
            }
            addResult(leaf);
        }
        addResult("loss", (float)
                decoder.loss(shortBatch, weights, loss, () -> false).value());
    }

    private void examples() {
        try (DeviceVectors sums = dirtyGradient()) {
            train(packedRows(), CausalLmLoss.plain(MicroBatch.IGNORE_INDEX), new GradientTarget(sums, false, 1));
            addResult(sums);
        }
    }

    /**
     * Returns a gradient buffer filled with stale values, as after a run's first step. A pass that does not overwrite
     * them fails the test.
     */
    private DeviceVectors dirtyGradient() {
        FlatVectors old = FlatVectors.zeros(decoder.table());
        for (ByteBuffer vector : old.buffers()) {
            while (vector.hasRemaining()) {
                vector.putFloat(OLD_GRADIENT);
            }
        }
        return decoder.bind(old);
    }

    private void train(MicroBatch batch, CausalLmLoss loss, GradientTarget target) {
        double value = decoder.forwardBackward(batch, weights, loss, target, 0, SectionListener.NONE, () -> false)
                .value();
        addResult("loss", (float) value);
    }

    private void weighted(MicroBatch rows) {
        TokenObjective objective = new TokenObjective() {
            @Override
            public LossGradients evaluate(TokenScores scores) {
                float[] tokenWeights = new float[scores.unmasked().length];
                for (int i = 0; i < tokenWeights.length; i++) {
                    tokenWeights[i] = scores.unmasked()[i] ? random.nextFloat() : 0;
                }
                addResult("log-probabilities", times(scores.logProbs(), tokenWeights));
                addResult("entropies", times(scores.entropies(), tokenWeights));
                return new LossGradients(0, 1, tokenWeights, tokenWeights, new double[0]);
            }

            @Override
            public boolean needsEntropy() {
                return true;
            }
        };
        try (DeviceVectors sums = dirtyGradient()) {
            GradientTarget target = new GradientTarget(sums, false, 1);
            decoder.forwardBackward(rows, weights, objective, target, 0, SectionListener.NONE, () -> false);
            addResult(sums);
        }
    }

    /** Multiplies elementwise. This masks the undefined values at padding positions, whose weight is 0. */
    private static float[] times(float[] values, float[] factors) {
        float[] products = new float[values.length];
        for (int i = 0; i < products.length; i++) {
            products[i] = values[i] * factors[i];
        }
        return products;
    }

    /** Prefills two prompts with a shared prefix, then decodes one token for each in a batch with an idle row. */
    private void generation() {
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, 3L * VOCABULARY);
        try (KvCache first = decoder.cache(2 * PROMPT);
                KvCache other = decoder.cache(2 * PROMPT)) {
            decoder.read(tokens(PROMPT), weights, first, () -> false).close();
            decoder.copy(first, other, PROMPT / 2);
            decoder.read(tokens(PROMPT), weights, other, () -> false).close();
            decoder.step(tokens(2), weights, List.of(first, other), 3, logits, () -> false);
        }
        addResult("logits", logits.asFloatBuffer().limit(2 * VOCABULARY));
    }

    /**
     * Tests batch invariance: decodes one sequence alone, then again at a different row and KV cache offset in a batch
     * with a longer and a shorter sequence.
     */
    private void neighbours() {
        // Long enough to span more than one attention key block.
        int[] prompt = tokens(4 * PROMPT);
        results.put(SelfTestRule.ALONE, logitsOfLast(List.of(prompt)));
        results.put(SelfTestRule.AMONG_OTHERS, logitsOfLast(List.of(tokens(LENGTH - 1), tokens(1), prompt)));
    }

    /**
     * Prefills the prompts, feeds each its own first token in a three-row step, and returns the last prompt's logits.
     */
    private float[] logitsOfLast(List<int[]> prompts) {
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, 3L * VOCABULARY);
        List<KvCache> caches = new ArrayList<>();
        try {
            for (int[] prompt : prompts) {
                KvCache cache = decoder.cache(prompt.length + 1);
                caches.add(cache);
                decoder.read(prompt, weights, cache, () -> false).close();
            }
            int[] ids = prompts.stream().mapToInt(prompt -> prompt[0]).toArray();
            decoder.step(ids, weights, caches, 3, logits, () -> false);
        } finally {
            caches.forEach(KvCache::close);
        }
        float[] last = new float[VOCABULARY];
        logits.asFloatBuffer().get((prompts.size() - 1) * VOCABULARY, last);
        return last;
    }

    private void scoring() {
        ByteBuffer logProbs = AlignedBuffers.allocate(DType.F32, (long) ROWS * PROMPT);
        decoder.logProbs(blocks(PROMPT), weights, logProbs, () -> false);
        addResult("log-probabilities", logProbs.asFloatBuffer());
        int[] prompt = tokens(PROMPT);
        try (KvCache cache = decoder.cache(PROMPT);
                DeviceTensor before = decoder.beforeFirst();
                DeviceTensor h = decoder.read(prompt, weights, cache, () -> false)) {
            for (float[] row : decoder.alternatives(before, h, prompt, weights, 2)) {
                // Omit the top-k token IDs, whose order depends on rounding.
                addResult("alternatives", Arrays.copyOf(row, 3));
            }
        }
    }

    private int[] tokens(int count) {
        int[] tokens = new int[count];
        Arrays.setAll(tokens, i -> random.nextInt(VOCABULARY));
        return tokens;
    }

    private MicroBatch blocks(int length) {
        return MicroBatch.ofBlocks(tokens(ROWS * (length + 1)), ROWS, length);
    }

    /** Builds a packed batch: a full row with a short and a long example, and a padded row with two short examples. */
    private MicroBatch packedRows() {
        int[] rows = tokens(ROWS * LENGTH);
        for (int i = 0; i < rows.length; i++) {
            boolean begins = i % LENGTH == 0 || i % LENGTH == 7;
            rows[i] = i >= LENGTH + 3 * PROMPT
                    ? MarkedToken.padding(0)
                    : begins
                            ? MarkedToken.withExampleStart(rows[i])
                            : i % 5 == 0 ? MarkedToken.read(rows[i]) : MarkedToken.target(rows[i]);
        }
        return MicroBatch.ofRows(rows, ROWS);
    }

    /**
     * Builds two pairs of rows that each share a prompt. The first prompt spans several attention key blocks. The
     * second pair has a single-token answer and a long answer.
     */
    private MicroBatch groups() {
        int[] prompts = {LENGTH - PROMPT, 7};
        int[] answers = {PROMPT, 9, 1, 4 * PROMPT};
        int[] rows = new int[answers.length * LENGTH];
        Arrays.fill(rows, MarkedToken.padding(0));
        for (int pair = 0; pair < prompts.length; pair++) {
            int[] prompt = tokens(prompts[pair]);
            for (int row = 2 * pair; row < 2 * pair + 2; row++) {
                int[] answer = Arrays.stream(tokens(answers[row]))
                        .map(MarkedToken::target)
                        .toArray();
                System.arraycopy(prompt, 0, rows, row * LENGTH, prompt.length);
                System.arraycopy(answer, 0, rows, row * LENGTH + prompt.length, answer.length);
            }
        }
        return MicroBatch.ofRows(rows, answers.length).inGroups(2);
    }

    private void addResult(DeviceVectors gradient) {
        FlatVectors host = FlatVectors.zeros(decoder.table());
        for (int section = 0; section < decoder.table().sections(); section++) {
            gradient.store(section, host);
        }
        for (ParameterPiece piece : decoder.table().pieces()) {
            String name = piece.parameter().name().replaceFirst("experts\\.\\d+", "experts.*");
            if (piece.length() < FEW_ELEMENTS || name.equals(FINAL_GAIN)) {
                name = FINAL_GAIN + " and smaller parameters";
            }
            addResult("gradient of " + name, host.bytes(piece).asFloatBuffer());
        }
    }

    private void addResult(String name, FloatBuffer buffer) {
        float[] values = new float[buffer.remaining()];
        buffer.get(values);
        addResult(name, values);
    }

    /** Appends to the values of that name. */
    private void addResult(String name, float... values) {
        results.merge(pass + ": " + name, values, (first, more) -> {
            float[] all = Arrays.copyOf(first, first.length + more.length);
            System.arraycopy(more, 0, all, first.length, more.length);
            return all;
        });
    }
}
