package org.steelworks.gpu.selftest;

import static org.steelworks.gpu.selftest.SelfTestCase.SEQUENCE_LENGTH;
import static org.steelworks.gpu.selftest.SelfTestCase.VOCAB_SIZE;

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
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModuleRole;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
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
    private static final int PROMPT_LENGTH = 40;
    /**
     * A gradient with fewer elements may be nearly zero, which makes its relative error meaningless. It is compared
     * together with the final norm weight's gradient.
     */
    private static final int MIN_GRADIENT_ELEMENTS = 64;

    /** A sentinel far larger than any real gradient value. */
    private static final float STALE_GRADIENT = 1e6f;

    /** The logarithm of a decay rate at which the delta rule remembers a token beyond its chunk. */
    private static final float SLOW_LOG_RATE = -4;

    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final Random random = new Random(SEED);
    private final Map<String, float[]> results = new LinkedHashMap<>();
    private String passName;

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
                adapter.attachToBase(base);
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
     * weight is reduced to keep the experts from amplifying rounding errors. The delta rule decays slowly.
     */
    private static FlatVectors weights(ParameterTable table) {
        FlatVectors weights = FlatVectors.initial(table, SEED);
        if (table.spec().feedForward().kind() == FeedForwardKind.SOFTMOE_V2) {
            fill(weights.bytes(table.find("model.layers.0.post_attention_layernorm.weight")), 1f / 16);
        }
        String logRate = table.spec().blocks().name(ModuleRole.DELTA_LOG_RATE);
        table.parameters().stream()
                .filter(parameter -> LoraSpec.matches(logRate, parameter.name()))
                .forEach(parameter -> fill(weights.bytes(parameter), SLOW_LOG_RATE));
        return weights;
    }

    private static void fill(ByteBuffer bytes, float value) {
        FloatBuffer values = bytes.asFloatBuffer();
        while (values.hasRemaining()) {
            values.put(value);
        }
    }

    private void run(SelfTestCase.Pass next) {
        passName = next.name().toLowerCase(Locale.ROOT);
        switch (next) {
            case TEXT -> runPretraining();
            case EXAMPLES -> runPackedSft();
            case WEIGHTED -> runTokenWeighted(packedRows());
            case GROUPS -> runTokenWeighted(sharedPromptBatch());
            case GENERATION -> {
                runGeneration();
                runBatchInvariance();
            }
            case SCORING -> runScoring();
        }
    }

    /** Tests pretraining: accumulates two micro-batches into one gradient, then adds a separately computed gradient. */
    private void runPretraining() {
        CausalLmLoss loss = new CausalLmLoss(0, TrainSpec.Loss.Normalize.MICRO_BATCH, 1e-4, 0.1, 0.9);
        MicroBatch longBatch = randomBatch(SEQUENCE_LENGTH);
        MicroBatch shortBatch = randomBatch(PROMPT_LENGTH);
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

    private void runPackedSft() {
        try (DeviceVectors gradient = dirtyGradient()) {
            train(packedRows(), CausalLmLoss.plain(MicroBatch.IGNORE_INDEX), new GradientTarget(gradient, false, 1));
            addResult(gradient);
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
                vector.putFloat(STALE_GRADIENT);
            }
        }
        return decoder.bind(old);
    }

    private void train(MicroBatch batch, CausalLmLoss loss, GradientTarget target) {
        double value = decoder.forwardBackward(batch, weights, loss, target, 0, SectionListener.NONE, () -> false)
                .value();
        addResult("loss", (float) value);
    }

    private void runTokenWeighted(MicroBatch rows) {
        TokenObjective objective = new TokenObjective() {
            @Override
            public LossGradients evaluate(TokenScores scores) {
                float[] tokenWeights = new float[scores.unmasked().length];
                for (int i = 0; i < tokenWeights.length; i++) {
                    tokenWeights[i] = scores.unmasked()[i] ? random.nextFloat() : 0;
                }
                addResult("log-probabilities", multiply(scores.logProbs(), tokenWeights));
                addResult("entropies", multiply(scores.entropies(), tokenWeights));
                return new LossGradients(0, 1, tokenWeights, tokenWeights, new double[0]);
            }

            @Override
            public boolean needsEntropy() {
                return true;
            }
        };
        try (DeviceVectors gradient = dirtyGradient()) {
            GradientTarget target = new GradientTarget(gradient, false, 1);
            decoder.forwardBackward(rows, weights, objective, target, 0, SectionListener.NONE, () -> false);
            addResult(gradient);
        }
    }

    /** Multiplies elementwise. This masks the undefined values at padding positions, whose weight is 0. */
    private static float[] multiply(float[] values, float[] factors) {
        float[] products = new float[values.length];
        for (int i = 0; i < products.length; i++) {
            products[i] = values[i] * factors[i];
        }
        return products;
    }

    /** Prefills two prompts with a shared prefix, then decodes one token for each in a batch with an idle row. */
    private void runGeneration() {
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, 3L * VOCAB_SIZE);
        try (KvCache first = decoder.cache(2 * PROMPT_LENGTH);
                KvCache other = decoder.cache(2 * PROMPT_LENGTH)) {
            int[] prompt = tokens(PROMPT_LENGTH);
            int snapshotAt = decoder.needsSnapshots() ? PROMPT_LENGTH / 2 : 0;
            if (snapshotAt > 0) {
                decoder.prefill(Arrays.copyOf(prompt, snapshotAt), weights, first, () -> false)
                        .close();
                first.snapshot();
            }
            decoder.prefill(Arrays.copyOfRange(prompt, snapshotAt, PROMPT_LENGTH), weights, first, () -> false)
                    .close();
            decoder.copyCachePrefix(first, other, PROMPT_LENGTH / 2);
            decoder.prefill(tokens(PROMPT_LENGTH), weights, other, () -> false).close();
            decoder.decodeStep(tokens(2), weights, List.of(first, other), 3, logits, () -> false);
        }
        addResult("logits", logits.asFloatBuffer().limit(2 * VOCAB_SIZE));
    }

    /**
     * Tests batch invariance: decodes one sequence alone, then again at a different row and KV cache offset in a batch
     * with a longer and a shorter sequence.
     */
    private void runBatchInvariance() {
        // Long enough to span more than one attention key block.
        int[] prompt = tokens(4 * PROMPT_LENGTH);
        results.put(SelfTestRule.UNBATCHED_LOGITS, logitsOfLast(List.of(prompt)));
        results.put(SelfTestRule.BATCHED_LOGITS, logitsOfLast(List.of(tokens(SEQUENCE_LENGTH - 1), tokens(1), prompt)));
    }

    /**
     * Prefills the prompts, feeds each its own first token in a three-row step, and returns the last prompt's logits.
     */
    private float[] logitsOfLast(List<int[]> prompts) {
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, 3L * VOCAB_SIZE);
        List<KvCache> caches = new ArrayList<>();
        try {
            for (int[] prompt : prompts) {
                KvCache cache = decoder.cache(prompt.length + 1);
                caches.add(cache);
                decoder.prefill(prompt, weights, cache, () -> false).close();
            }
            int[] ids = prompts.stream().mapToInt(prompt -> prompt[0]).toArray();
            decoder.decodeStep(ids, weights, caches, 3, logits, () -> false);
        } finally {
            caches.forEach(KvCache::close);
        }
        float[] last = new float[VOCAB_SIZE];
        logits.asFloatBuffer().get((prompts.size() - 1) * VOCAB_SIZE, last);
        return last;
    }

    private void runScoring() {
        ByteBuffer logProbs = AlignedBuffers.allocate(DType.F32, (long) ROWS * PROMPT_LENGTH);
        decoder.logProbs(randomBatch(PROMPT_LENGTH), weights, logProbs, () -> false);
        addResult("log-probabilities", logProbs.asFloatBuffer());
        int[] prompt = tokens(PROMPT_LENGTH);
        try (KvCache cache = decoder.cache(PROMPT_LENGTH);
                DeviceTensor previousHidden = decoder.dummyHiddenState();
                DeviceTensor hiddenStates = decoder.prefill(prompt, weights, cache, () -> false)) {
            for (float[] row : decoder.topLogProbs(previousHidden, hiddenStates, prompt, weights, 2)) {
                // Omit the top-k token IDs, whose order depends on rounding.
                addResult("alternatives", Arrays.copyOf(row, 3));
            }
        }
    }

    private int[] tokens(int count) {
        int[] tokens = new int[count];
        Arrays.setAll(tokens, i -> random.nextInt(VOCAB_SIZE));
        return tokens;
    }

    private MicroBatch randomBatch(int length) {
        return MicroBatch.ofBlocks(tokens(ROWS * (length + 1)), ROWS, length);
    }

    /** Builds a packed batch: a full row with a short and a long example, and a padded row with two short examples. */
    private MicroBatch packedRows() {
        int[] rows = tokens(ROWS * SEQUENCE_LENGTH);
        for (int i = 0; i < rows.length; i++) {
            boolean isExampleStart = i % SEQUENCE_LENGTH == 0 || i % SEQUENCE_LENGTH == 7;
            rows[i] = i >= SEQUENCE_LENGTH + 3 * PROMPT_LENGTH
                    ? MarkedToken.padding(0)
                    : isExampleStart
                            ? MarkedToken.withExampleStart(rows[i])
                            : i % 5 == 0 ? MarkedToken.context(rows[i]) : MarkedToken.target(rows[i]);
        }
        return MicroBatch.ofRows(rows, ROWS);
    }

    /**
     * Builds two pairs of rows that each share a prompt. The first prompt spans several attention key blocks. The
     * second pair has a single-token answer and a long answer.
     */
    private MicroBatch sharedPromptBatch() {
        int[] promptLengths = {SEQUENCE_LENGTH - PROMPT_LENGTH, 7};
        int[] answerLengths = {PROMPT_LENGTH, 9, 1, 4 * PROMPT_LENGTH};
        int[] rows = new int[answerLengths.length * SEQUENCE_LENGTH];
        Arrays.fill(rows, MarkedToken.padding(0));
        for (int pair = 0; pair < promptLengths.length; pair++) {
            int[] prompt = tokens(promptLengths[pair]);
            for (int row = 2 * pair; row < 2 * pair + 2; row++) {
                int[] answer = Arrays.stream(tokens(answerLengths[row]))
                        .map(MarkedToken::target)
                        .toArray();
                System.arraycopy(prompt, 0, rows, row * SEQUENCE_LENGTH, prompt.length);
                System.arraycopy(answer, 0, rows, row * SEQUENCE_LENGTH + prompt.length, answer.length);
            }
        }
        return MicroBatch.ofRows(rows, answerLengths.length).withGroupSize(2);
    }

    private void addResult(DeviceVectors gradient) {
        FlatVectors host = FlatVectors.zeros(decoder.table());
        for (int section = 0; section < decoder.table().sections(); section++) {
            gradient.store(section, host);
        }
        String finalNorm = decoder.table().spec().finalNormWeight();
        for (ParameterPiece piece : decoder.table().pieces()) {
            String name = piece.parameter().name().replaceFirst("experts\\.\\d+", "experts.*");
            if (piece.length() < MIN_GRADIENT_ELEMENTS || name.equals(finalNorm)) {
                name = finalNorm + " and smaller parameters";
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
        results.merge(passName + ": " + name, values, (first, more) -> {
            float[] all = Arrays.copyOf(first, first.length + more.length);
            System.arraycopy(more, 0, all, first.length, more.length);
            return all;
        });
    }
}
