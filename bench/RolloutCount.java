package org.steelworks.gpu.train;

import com.sun.jna.Native;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.SamplingRule;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.RolloutRule;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Counts the parts of a GRPO micro-batch for gpu_step.py: a prompt's prefill, a decoding step, the sampling of a row,
 * and the training on one prompt's answers. Every answer has its maximum length. The class is in the worker's package,
 * so that it can call the worker's own code.
 */
public final class RolloutCount {
    private static final int SAMPLED_ROWS = 200;
    private static final int TIMED_FILLS = 12;

    /** A process compiles its vector loops once it has sampled about a thousand rows. */
    private static final int WARM_UP_ROWS = 3000;

    /** Each repetition of the decoding step takes a position. */
    private static final int SPARE_POSITIONS = 32;

    /** The standard deviation of the logits on which the sampling is timed. */
    private static final double LOGIT_DEVIATION = 3;

    private final RunSetup setup;
    private final ObjectiveSpec.Grpo grpo;
    private final int vocabulary;
    private final Function<Runnable, Map<String, Object>> counter;
    private final Map<String, Object> counts = new HashMap<>();

    private RolloutCount(RunSetup setup, Function<Runnable, Map<String, Object>> counter) {
        this.setup = setup;
        this.grpo = setup.objective().grpo();
        this.vocabulary = setup.model().vocabSize();
        this.counter = counter;
    }

    /** Returns rewards that differ within each group. */
    public static RewardFunction rewards(RunSetup setup) {
        return new AuditRewards(Set.of(), setup);
    }

    /**
     * @param trains whether the training is counted too
     * @param counter runs some work several times, and returns its counts
     */
    public static Map<String, Object> of(
            RunSetup setup, StateSource source, boolean trains, Function<Runnable, Map<String, Object>> counter)
            throws IOException {
        RolloutCount count = new RolloutCount(setup, counter);
        ParameterTable table = ParameterTable.of(setup.model());
        try (KernelLibrary host = KernelLibrary.open();
                RunKernels kernels = RunKernels.open(host, setup);
                SteelDecoder decoder = new SteelDecoder(
                        kernels.library(),
                        table,
                        setup.train().precision(),
                        setup.arithmetic(),
                        setup.sequenceLength());
                ReferenceWeights start = new ReferenceWeights(
                        kernels.library(), decoder, setup.train().precision(), BufferSource.PRIVATE);
                DeviceVectors weights = decoder.bind(FlatVectors.zeros(table, DType.BF16));
                DeviceVectors gradient = decoder.deviceOnlyGradient()) {
            if (setup.needsInitialWeights()) {
                start.load(source);
            }
            if (weights.isAdapter()) {
                weights.attachToBase(start.weights());
            }
            count.countGeneration(decoder, weights);
            if (trains) {
                count.countTraining(decoder, weights, gradient, start);
            }
        }
        count.timeSampling();
        return count.counts;
    }

    /** The decoding step is at the middle of the answers. */
    private void countGeneration(SteelDecoder decoder, DeviceVectors weights) {
        int prompts = RolloutRule.groupsPerBatch(
                setup.model(), setup.train(), grpo, setup.train().microBatch());
        int rows = prompts * grpo.completions();
        int position = grpo.promptTokens() + grpo.newTokens() / 2;
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, (long) rows * vocabulary);
        ByteBuffer firstRow = logits.slice(0, vocabulary * Float.BYTES).order(logits.order());
        // An open cache keeps the bf16 copy of a tied head, as in a batch.
        try (KvCache other = decoder.cache(1)) {
            counts.put("prefill", counter.apply(() -> {
                try (KvCache cache = decoder.cache(grpo.promptTokens());
                        DeviceTensor hidden =
                                decoder.prefill(new int[grpo.promptTokens()], weights, cache, () -> false)) {
                    decoder.nextTokenLogits(hidden, weights, firstRow, () -> false);
                }
            }));
        }
        int capacity = Math.max(setup.sequenceLength(), position + SPARE_POSITIONS);
        decoder.reserveCaches(rows, (long) rows * capacity);
        List<KvCache> caches =
                Stream.generate(() -> decoder.cache(capacity)).limit(rows).toList();
        decoder.prefill(new int[position], weights, caches.get(0), () -> false).close();
        caches.stream().skip(1).forEach(cache -> decoder.copyCachePrefix(caches.get(0), cache, position));
        counts.put(
                "decode",
                counter.apply(() -> decoder.decodeStep(new int[rows], weights, caches, rows, logits, () -> false)));
        caches.forEach(KvCache::close);
        counts.put("copy_seconds", fillSeconds(logits));
        counts.put("rows", rows);
        counts.put("completions", grpo.completions());
        counts.put("new_tokens", grpo.newTokens());
        counts.put(
                "read_bytes", weights.base().bytes() + rows * decoder.decoding().cacheBytes(position));
        counts.put("sampling_threads", setup.threads());
    }

    /** The stand-in copies the logits to the host by filling their buffer. That time is no part of the launches. */
    private static double fillSeconds(ByteBuffer logits) {
        ThreadMXBean clock = ManagementFactory.getThreadMXBean();
        long fastestNs = Long.MAX_VALUE;
        for (int i = 0; i < TIMED_FILLS; i++) {
            long startNs = clock.getCurrentThreadCpuTime();
            Native.getDirectBufferPointer(logits).clear(logits.capacity());
            fastestNs = Math.min(fastestNs, clock.getCurrentThreadCpuTime() - startNs);
        }
        return fastestNs / 1e9;
    }

    private void countTraining(
            SteelDecoder decoder, DeviceVectors weights, DeviceVectors gradient, ReferenceWeights start) {
        GrpoWork work = new GrpoWork(
                decoder,
                setup,
                null,
                setup.traits().needsReferenceModel() ? start::weights : null,
                AnswerListener.NONE);
        int[] prompt = new int[grpo.promptTokens()];
        Random random = new Random(1);
        List<RewardFunction.Answer> answers = Stream.generate(() -> new RewardFunction.Answer(
                        random.ints(grpo.newTokens(), 0, vocabulary).toArray(), false))
                .limit(grpo.completions())
                .toList();
        List<Episode> group = Episode.ofAll(prompt, answers, rewards(setup).score(prompt, "", answers, () -> {}));
        counts.put(
                "training",
                counter.apply(() -> work.trainOn(
                        new long[1],
                        List.of(group),
                        weights,
                        new GradientTarget(gradient, true, 1),
                        SectionListener.NONE,
                        () -> false)));
    }

    private void timeSampling() {
        Random random = new Random(1);
        ByteBuffer logits = AlignedBuffers.allocate(DType.F32, vocabulary);
        while (logits.hasRemaining()) {
            logits.putFloat((float) (LOGIT_DEVIATION * random.nextGaussian()));
        }
        float[] row = new float[vocabulary];
        ThreadMXBean clock = ManagementFactory.getThreadMXBean();
        long startNs = 0;
        for (int i = -WARM_UP_ROWS; i < SAMPLED_ROWS; i++) {
            startNs = i == 0 ? clock.getCurrentThreadCpuTime() : startNs;
            logits.clear().asFloatBuffer().get(row);
            SamplingRule.next(row, new int[1], new Sampling(grpo.temperature(), 0, grpo.topP(), 1, i), 0);
        }
        counts.put("sampling_seconds", (clock.getCurrentThreadCpuTime() - startNs) / 1e9 / SAMPLED_ROWS);
    }
}
