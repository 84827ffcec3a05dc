package org.steelworks.gpu.train;

import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.EpisodePlayer;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.reward.ScoreEntry;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SectionListener;

/**
 * Generates and scores the episodes of GRPO's micro-batches. They depend only on the weights, the run's seed, the sample
 * indices and the recorded replies, so any worker gets the same ones. Device thread only.
 */
final class EpisodeSource {
    private final RunSetup setup;
    private final ObjectiveSpec.Grpo settings;
    private final Rollouts rollouts;
    private final RewardFunction judge;
    private final boolean isRecorded;

    /** Null until it is set. */
    private volatile ReplyRecord record;

    private long rewardNs;

    EpisodeSource(RunSetup setup, Rollouts rollouts, RewardFunction judge) {
        this(setup, rollouts, judge, setup.objective().grpo().feedback().recorded());
    }

    private EpisodeSource(RunSetup setup, Rollouts rollouts, RewardFunction judge, boolean isRecorded) {
        this.setup = setup;
        this.settings = setup.objective().grpo();
        this.rollouts = rollouts;
        this.judge = judge;
        this.isRecorded = isRecorded;
    }

    /** Returns a source for audits, which contacts nothing and records nothing. */
    EpisodeSource forAudits() {
        return new EpisodeSource(setup, rollouts, new AuditRewards(judge.stopTokens(), setup), false);
    }

    /** Thread-safe. */
    void setRecord(ReplyRecord replyRecord) {
        this.record = replyRecord;
    }

    RewardFunction judge() {
        return judge;
    }

    /** The total time spent on rewards, replies and their record. */
    long rewardNs() {
        return rewardNs;
    }

    /** See {@link RewardFunction#finish}. */
    void finish() {
        long startNs = System.nanoTime();
        judge.finish(DeviceProgress::advance);
        rewardNs += System.nanoTime() - startNs;
    }

    /** Returns a group of sampled episodes for each sample of a micro-batch. */
    List<List<Episode>> sample(
            long[] sampleIndices,
            int[] samples,
            DeviceVectors weights,
            SectionListener listener,
            BooleanSupplier cancelled) {
        rollouts.awaitWeights(weights, listener);
        long step = sampleIndices[0] / setup.train().globalBatch() + 1;
        return play(
                new Batch(
                        ReplyKey.of(step, sampleIndices, samples),
                        sampleIndices,
                        LeafWork.split(samples, setup.sampleLength()),
                        settings.completions(),
                        (task, episode) -> new Sampling(
                                settings.temperature(),
                                0,
                                settings.topP(),
                                1,
                                rollouts.seed(sampleIndices[task], episode))),
                weights,
                cancelled);
    }

    /**
     * Returns one greedy episode for each sample of a validation batch. Every validation gives a sample the same seed
     * for the environment.
     *
     * @param step the step that the validation follows
     * @param weights weights that are already loaded
     */
    List<Episode> greedy(long step, int batch, int[] samples, DeviceVectors weights, BooleanSupplier cancelled) {
        List<int[]> split = LeafWork.split(samples, setup.sampleLength());
        // Negative indices differ from those of training. The entry is filed under the step that uses the same weights.
        long first = -1 - (long) batch * setup.train().microBatch();
        long[] indices = LongStream.range(0, split.size()).map(i -> first - i).toArray();
        ReplyKey key = ReplyKey.of(step + 1, indices, samples);
        return play(new Batch(key, indices, split, 1, (task, episode) -> Sampling.GREEDY), weights, cancelled).stream()
                .map(group -> group.get(0))
                .toList();
    }

    @SuppressWarnings("ArrayRecordComponent")
    private record Batch(
            ReplyKey key,
            long[] indices,
            List<int[]> samples,
            int groupSize,
            BiFunction<Integer, Integer, Sampling> samplings) {}

    private List<List<Episode>> play(Batch batch, DeviceVectors weights, BooleanSupplier cancelled) {
        Runnable onProgress = () -> {
            if (cancelled.getAsBoolean()) {
                throw new ComputeCancelled("the rewards of a micro-batch");
            }
        };
        Optional<EpisodePlayer> player = judge.episodes();
        return player.isPresent()
                ? dialogues(
                        batch,
                        player.get(),
                        rollouts.policy(batch.samplings, weights, judge.stopTokens(), cancelled),
                        onProgress)
                : answers(batch, weights, cancelled, onProgress);
    }

    private List<List<Episode>> answers(
            Batch batch, DeviceVectors weights, BooleanSupplier cancelled, Runnable onProgress) {
        List<Rollouts.Group> prompts = IntStream.range(0, batch.samples.size())
                .mapToObj(task -> new Rollouts.Group(
                        PromptSample.prompt(batch.samples.get(task)),
                        IntStream.range(0, batch.groupSize)
                                .mapToObj(episode -> batch.samplings.apply(task, episode))
                                .toList(),
                        settings.newTokens()))
                .toList();
        List<List<Answer>> answers = rollouts.generate(prompts, weights, judge.stopTokens(), cancelled);
        List<RewardFunction.Group> groups = IntStream.range(0, prompts.size())
                .mapToObj(task -> new RewardFunction.Group(
                        prompts.get(task).prompt(), PromptSample.row(batch.samples.get(task)), answers.get(task)))
                .toList();
        List<List<ScoredAnswer>> scores =
                playOrRepeat(batch.key, new ScoreEntry(groups, judge, onProgress), onProgress);
        // After the first step, a refusal would strand a run, because its record cannot begin later.
        if (!isRecorded && batch.key.step() == 1 && batch.indices[0] >= 0) {
            requireSameRewards(scores, playOrRepeat(batch.key, new ScoreEntry(groups, judge, onProgress), onProgress));
        }
        return IntStream.range(0, groups.size())
                .mapToObj(task -> Episode.ofAll(prompts.get(task).prompt(), answers.get(task), scores.get(task)))
                .toList();
    }

    private static void requireSameRewards(List<List<ScoredAnswer>> first, List<List<ScoredAnswer>> second) {
        Iterator<ScoredAnswer> again = second.stream().flatMap(List::stream).iterator();
        for (ScoredAnswer answer : first.stream().flatMap(List::stream).toList()) {
            double reward = again.next().reward();
            if (Double.compare(answer.reward(), reward) != 0) {
                throw new RewardFailed("the reward program gave one answer " + answer.reward() + " and then " + reward
                        + ", so the run could not repeat its steps after a failure. Make the program deterministic, or"
                        + " set grpo.reward.record: true");
            }
        }
    }

    private List<List<Episode>> dialogues(Batch batch, EpisodePlayer player, Policy untimed, Runnable onProgress) {
        List<EpisodePlayer.Task> tasks = IntStream.range(0, batch.samples.size())
                .mapToObj(task -> new EpisodePlayer.Task(
                        rollouts.seed(batch.indices[task], -1) >>> 33,
                        PromptSample.row(batch.samples.get(task)),
                        batch.groupSize))
                .toList();
        Policy policy = new UnbilledPolicy(untimed);
        return playOrRepeat(
                batch.key,
                new ReplyRecord.Player<List<List<Episode>>>() {
                    @Override
                    public Optional<List<List<Episode>>> repeat(String entry) {
                        return player.repeat(entry, tasks, policy, onProgress);
                    }

                    @Override
                    public ReplyRecord.Played<List<List<Episode>>> playLive() {
                        return player.playLive(tasks, policy, onProgress);
                    }
                },
                onProgress);
    }

    private <T> T playOrRepeat(ReplyKey key, ReplyRecord.Player<T> player, Runnable onProgress) {
        long startNs = System.nanoTime();
        try {
            return isRecorded
                    ? Objects.requireNonNull(record, "the run's record of replies is not set")
                            .play(key, player, onProgress)
                    : player.playLive().result();
        } finally {
            rewardNs += System.nanoTime() - startNs;
        }
    }

    /** Takes the time of generation out of {@link #rewardNs}. */
    private final class UnbilledPolicy implements Policy {
        private final Policy policy;

        UnbilledPolicy(Policy policy) {
            this.policy = policy;
        }

        @Override
        public int maxTasks() {
            return policy.maxTasks();
        }

        @Override
        public Attempt begin() {
            Attempt attempt = policy.begin();
            return new Attempt() {
                @Override
                public List<Answer> generate(List<Request> requests) {
                    long startNs = System.nanoTime();
                    try {
                        return attempt.generate(requests);
                    } finally {
                        rewardNs += startNs - System.nanoTime();
                    }
                }

                @Override
                public void close() {
                    attempt.close();
                }
            };
        }
    }
}
