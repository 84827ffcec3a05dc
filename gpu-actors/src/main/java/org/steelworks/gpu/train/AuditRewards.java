package org.steelworks.gpu.train;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.EpisodePlayer;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.spec.ObjectiveSpec;

/**
 * Gives each answer its position as the reward. Audits cannot use the run's rewards: a reward program may be random, and
 * equal rewards give a zero gradient, which hides a fault. In place of an environment, it plays two turns with a fixed
 * reply.
 */
record AuditRewards(Set<Integer> stopTokens, RunSetup setup) implements RewardFunction, EpisodePlayer {
    /** The maximum length of the invented prompt, of a turn and of the reply. */
    private static final int PART_TOKENS = 16;

    @Override
    public List<ScoredAnswer> score(int[] prompt, String row, List<Answer> answers, Runnable onProgress) {
        return IntStream.range(0, answers.size())
                .mapToObj(AuditRewards::scoreAt)
                .toList();
    }

    private static ScoredAnswer scoreAt(int index) {
        return new ScoredAnswer("", index + 1, Verdict.RIGHT);
    }

    @Override
    public Optional<EpisodePlayer> episodes() {
        return setup.objective().grpo().feedback().hasEnvironment() ? Optional.of(this) : Optional.empty();
    }

    @Override
    public ReplyRecord.Played<List<List<Episode>>> playLive(List<Task> tasks, Policy policy, Runnable onProgress) {
        return new ReplyRecord.Played<>(
                IntStream.range(0, tasks.size())
                        .mapToObj(task -> play(task, tasks.get(task), policy))
                        .toList(),
                "");
    }

    private List<Episode> play(int index, Task task, Policy policy) {
        ObjectiveSpec.Grpo settings = setup.objective().grpo();
        Random random = new Random(task.seed());
        int vocabulary = setup.model().vocabSize();
        int[] prompt = random.ints(Math.min(PART_TOKENS, settings.promptTokens()), 0, vocabulary)
                .toArray();
        int limit = Math.min(3 * PART_TOKENS, settings.newTokens());
        int[] reply = random.ints(limit / 3, 0, vocabulary).toArray();
        List<Episode> episodes = new ArrayList<>();
        try (Policy.Attempt attempt = policy.begin()) {
            List<Answer> first = attempt.generate(IntStream.range(0, task.episodes())
                    .mapToObj(i -> new Policy.Request(index, i, prompt, Math.max(1, limit / 3), limit))
                    .toList());
            List<Answer> second = reply.length == 0
                    ? List.of()
                    : attempt.generate(IntStream.range(0, task.episodes())
                            .mapToObj(i -> new Policy.Request(index, i, reply, limit / 3, limit))
                            .toList());
            for (int i = 0; i < task.episodes(); i++) {
                IntStream rest = second.isEmpty()
                        ? IntStream.empty()
                        : IntStream.concat(IntStream.of(reply), targets(second.get(i)));
                episodes.add(new Episode(
                        prompt, IntStream.concat(targets(first.get(i)), rest).toArray(), false, scoreAt(i), null));
            }
        }
        return episodes;
    }

    private static IntStream targets(Answer turn) {
        return IntStream.of(turn.ids()).map(MarkedToken::target);
    }

    @Override
    public Optional<List<List<Episode>>> repeat(String entry, List<Task> tasks, Policy policy, Runnable onProgress) {
        return Optional.empty();
    }

    @Override
    public String prompt(int[] prompt, String row) {
        return "";
    }

    @Override
    public void close() {}
}
