package org.steelworks.gpu.train;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.generate.BatchGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.GenerationListener;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.TorchDecoder;
import org.steelworks.gpu.generate.VectorDecoder;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.RolloutRule;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.vector.KernelChoice;
import org.steelworks.gpu.vector.PackedAdapter;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.VectorModel;

/**
 * Generates the answers to a micro-batch's prompts. The run's arithmetic version determines how they are batched.
 * Device thread only.
 */
final class Rollouts implements AutoCloseable {

    /** A prompt, the sampling parameters of each of its completions, and their maximum length. */
    record Group(int[] prompt, List<Sampling> samplings, int maxNewTokens) {}

    private final SteelDecoder decoder;
    private final RunSetup setup;
    private final int threads;
    private final RowSampler sampler;
    /** The CPU decoder's copy of the weights; null until it is needed. */
    private PackedWeights packed;

    private VectorModel model;
    /** The digest of the currently packed weights. */
    private Digest128 packedDigest;

    Rollouts(SteelDecoder decoder, RunSetup setup, int threads) {
        this.decoder = decoder;
        this.setup = setup;
        this.threads = threads;
        this.sampler = new RowSampler(decoder.placement(), setup.model().vocabSize(), threads);
    }

    /** Derives a distinct sampling seed for each answer of each sample. */
    long seed(long sampleIndex, int answer) {
        long mixed = setup.train().seed() * 0x9e3779b97f4a7c15L + sampleIndex;
        mixed = (mixed ^ mixed >>> 31) * 0xbf58476d1ce4e5b9L + answer;
        return (mixed ^ mixed >>> 29) * 0x94d049bb133111ebL;
    }

    /** Waits for the weights of all sections and loads them, because generation reads them all for each token. */
    void awaitWeights(DeviceVectors weights, SectionListener listener) {
        for (int section = 0; section < setup.model().layers() + 2; section++) {
            listener.beforeForward(section);
            weights.load(section);
        }
    }

    /**
     * Generates and returns the completions of each group.
     *
     * @param stopIds the token IDs that end a completion
     */
    List<List<Answer>> generate(
            List<Group> groups, DeviceVectors weights, Set<Integer> stopIds, BooleanSupplier cancelled) {
        if (!setup.arithmetic().batchesRollouts()) {
            // each answer prefills the prompt separately, and the batch size stays fixed when answers finish
            return groups.stream()
                    .map(group -> generateBatch(
                                    new TorchDecoder(decoder, weights, 0), List.of(group), stopIds, cancelled)
                            .get(0))
                    .toList();
        }
        int groupsPerBatch = groupsPerBatch(groups.size());
        List<List<Answer>> answers = new ArrayList<>();
        for (int first = 0; first < groups.size(); first += groupsPerBatch) {
            List<Group> batchGroups = groups.subList(first, Math.min(groups.size(), first + groupsPerBatch));
            if (usesCpuDecoder()) {
                answers.addAll(generateBatch(new VectorDecoder(model(weights), 0), batchGroups, stopIds, cancelled));
                continue;
            }
            answers.addAll(RolloutBatch.generateOnce(
                    new TorchBatchDecoder(decoder, weights, sampler, cancelled), batchGroups, stopIds));
        }
        return answers;
    }

    /**
     * Returns the model's side of episodes with several turns.
     *
     * @param samplings gives the settings of a task's episode
     */
    Policy policy(
            BiFunction<Integer, Integer, Sampling> samplings,
            DeviceVectors weights,
            Set<Integer> stopIds,
            BooleanSupplier cancelled) {
        BatchDecoder<?> batchDecoder = usesCpuDecoder()
                ? new VectorBatchDecoder(model(weights), sampler, cancelled)
                : new TorchBatchDecoder(decoder, weights, sampler, cancelled);
        return new Policy() {
            @Override
            public int maxTasks() {
                return groupsPerBatch(setup.train().microBatch());
            }

            @Override
            public Attempt begin() {
                return new RolloutBatch<>(batchDecoder, setup.model(), stopIds, samplings);
            }
        };
    }

    private boolean usesCpuDecoder() {
        return RolloutRule.usesCpuDecoder(setup.model(), setup.train()) && KernelChoice.hasFma();
    }

    private int groupsPerBatch(int groups) {
        return setup.traits().kind().hasRewards()
                ? RolloutRule.groupsPerBatch(
                        setup.model(), setup.train(), setup.objective().grpo(), groups)
                : RolloutRule.groupsPerBatch(setup.model(), setup.train(), 1, setup.sequenceLength(), groups);
    }

    /**
     * Repacks the weights if they have changed. It compares digests, because other workers can update the weights too.
     */
    private VectorModel model(DeviceVectors weights) {
        DigestStream stream = new DigestStream();
        weights.host().buffers().forEach(stream::put);
        if (!stream.digest().equals(packedDigest)) {
            packedDigest = null;
            try {
                pack(weights);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            packedDigest = stream.digest();
        }
        // Equal weights may have been packed from other buffers.
        packed.borrowLayerEmbeddings(weights.base().host());
        return model;
    }

    /** Packs the weights for the CPU decoder. With LoRA, the frozen base model is packed only once. */
    private void pack(DeviceVectors weights) throws IOException {
        FlatVectors base = weights.base().host();
        if (packed == null) {
            boolean trainedInFp32 = !weights.isAdapter() && setup.train().precision() == TrainSpec.Precision.FP32;
            PackedWeights newPacked =
                    trainedInFp32 ? PackedWeights.inFp32(base.table()) : new PackedWeights(base.table(), false);
            newPacked.fill(base, threads);
            packed = newPacked;
        } else if (!weights.isAdapter()) {
            packed.fill(base, threads);
        }
        if (weights.isAdapter()) {
            LoraAdapter adapter =
                    LoraAdapter.read(weights.host().table(), PackedWeights.Source.of(weights.host())::read);
            closeModel();
            model = new VectorModel(packed, PackedAdapter.of(adapter), threads);
        } else if (model == null) {
            model = new VectorModel(packed, threads);
        }
    }

    private List<List<Answer>> generateBatch(
            Decoder<?> batchDecoder, List<Group> groups, Set<Integer> stopIds, BooleanSupplier cancelled) {
        int rows = groups.stream().mapToInt(group -> group.samplings.size()).sum();
        List<List<AnswerCollector>> collectors = new ArrayList<>();
        try (BatchGenerator<?> generator = new BatchGenerator<>(batchDecoder, rows, threads)) {
            for (Group group : groups) {
                List<AnswerCollector> groupCollectors = Stream.generate(AnswerCollector::new)
                        .limit(group.samplings.size())
                        .toList();
                for (int i = 0; i < groupCollectors.size(); i++) {
                    generator.add(
                            group.prompt,
                            new Generator.Request(group.maxNewTokens, group.samplings.get(i), stopIds),
                            groupCollectors.get(i),
                            cancelled);
                }
                collectors.add(groupCollectors);
            }
            while (generator.activeCount() > 0) {
                generator.advance();
            }
        }
        return collectors.stream()
                .map(group -> group.stream().map(AnswerCollector::answer).toList())
                .toList();
    }

    @Override
    public void close() {
        sampler.close();
        closeModel();
    }

    private void closeModel() {
        if (model != null) {
            model.close();
        }
    }

    /** Collects the tokens of one answer. */
    private static final class AnswerCollector implements GenerationListener {
        private final IntStream.Builder ids = IntStream.builder();
        private boolean hitStopToken;
        private RuntimeException failure;

        @Override
        public boolean onToken(Completion.Token token) {
            ids.add(token.id());
            return true;
        }

        @Override
        public void onEnd(Completion.FinishReason reason) {
            hitStopToken = reason == Completion.FinishReason.STOP_TOKEN;
        }

        @Override
        public void onFailure(RuntimeException cause) {
            failure = cause;
        }

        Answer answer() {
            if (failure != null) {
                throw failure;
            }
            return new Answer(ids.build().toArray(), hitStopToken);
        }
    }
}
