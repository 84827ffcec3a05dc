package org.steelworks.ops.run.episode;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.EpisodePlayer;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.ScoreEntry;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.ops.run.episode.Environment.Action;
import org.steelworks.ops.run.episode.EpisodeEntry.Reply;

/**
 * Plays episodes in rounds: all running episodes finish a turn, and then all get their replies. The timing of replies
 * therefore changes no token. Live episodes and repeats of an entry take the same path. Not thread-safe.
 */
public final class Episodes implements EpisodePlayer, AutoCloseable {
    private final ObjectiveSpec.Grpo settings;
    private final Environment environment;
    private final EpisodeFormat format;
    private final BiFunction<String, Answer, String> texts;
    private final @Nullable EpisodeJudge judge;
    private final NullRewards nullRewards;
    private final AlikeTasks alikeTasks = new AlikeTasks();

    /** Answers a round. Both lists have an element for each episode of an attempt. */
    private interface Replier {
        /** Returns empty if the turns are not those of the entry. */
        Optional<List<List<Reply>>> reply(List<RunningEpisode> episodes, List<List<Action>> actions);
    }

    /**
     * @param texts decodes a turn, given the dataset row
     * @param judge null if the environment alone gives rewards
     */
    public Episodes(
            ObjectiveSpec.Grpo settings,
            Environment environment,
            EpisodeFormat format,
            BiFunction<String, Answer, String> texts,
            @Nullable EpisodeJudge judge) {
        this.settings = settings;
        this.environment = environment;
        this.format = format;
        this.texts = texts;
        this.judge = judge;
        this.nullRewards = new NullRewards(judge != null);
    }

    /** Returns what the user must know about the environment or the chat template, or an empty reason. */
    public Reason warning() {
        return environment.warning().and(format.warning()).and(alikeTasks.warning());
    }

    /** Closes the environment. */
    @Override
    public void close() {
        environment.close();
    }

    @Override
    public ReplyRecord.Played<List<List<Episode>>> playLive(List<Task> tasks, Policy policy, Runnable onProgress) {
        List<RunningEpisode> played = new ArrayList<>();
        for (List<Integer> batch : batches(tasks, policy)) {
            played.addAll(environment.play(
                    starts(tasks, batch), sessions -> playLive(tasks, batch, policy, sessions), onProgress));
        }
        requireTrueRewards(played, tasks.stream().anyMatch(task -> task.episodes() > 1));
        EpisodeEntry entry = entry(played, onProgress);
        return new ReplyRecord.Played<>(results(tasks, played, entry), ScoreEntry.write(entry));
    }

    /**
     * Runs before an entry is made, because a recorded failure would be repeated by every resume.
     *
     * @param areGroups false for single episodes, of which a few may all make a bad move
     */
    private void requireTrueRewards(List<RunningEpisode> played, boolean areGroups) {
        if (areGroups) {
            environment.requireWorking();
        }
        nullRewards.failure(answers(played), areGroups).ifPresent(problem -> {
            throw new RewardFailed(
                    "the environment " + settings.feedback().environment().url() + " " + problem);
        });
        nullRewards.accept(answers(played));
    }

    private static List<List<NullRewards.Answered>> answers(List<RunningEpisode> played) {
        return played.stream().map(RunningEpisode::answered).toList();
    }

    private static void requireTask(RunningEpisode episode, Environment.Opening opening) {
        List<String> unseen = opening.possibleTasks().keySet().stream()
                .filter(path -> !episode.shows(
                        Objects.requireNonNull(opening.possibleTasks().get(path))))
                .toList();
        if (!unseen.isEmpty()) {
            throw new RewardFailed(
                    "the environment seems to state the task in its metadata, which the model does not see."
                            + " Show it with grpo.environment.observation "
                            + EnvironmentFault.quote(String.join(",", unseen))
                            + " (check that no field is a solution). If the model needs none of it, choose all instead");
        }
    }

    private List<RunningEpisode> playLive(
            List<Task> tasks, List<Integer> batch, Policy policy, Environment.Sessions sessions) {
        List<RunningEpisode> running = open(
                tasks,
                batch,
                sessions.openings().stream().map(EpisodeEntry.Opening::of).iterator());
        for (int i = 0; i < running.size(); i++) {
            requireTask(running.get(i), sessions.openings().get(i));
            alikeTasks.add(running.get(i).task(), running.get(i).prompt());
        }
        playRounds(running, policy, (episodes, actions) -> {
            List<List<Environment.Reply>> replies = sessions.step(actions);
            return Optional.of(IntStream.range(0, episodes.size())
                    .mapToObj(i -> replies.get(i).stream()
                            .map(episodes.get(i)::toRecorded)
                            .toList())
                    .toList());
        });
        return running;
    }

    @Override
    public Optional<List<List<Episode>>> repeat(String text, List<Task> tasks, Policy policy, Runnable onProgress) {
        EpisodeEntry entry = ScoreEntry.read(text, EpisodeEntry.class);
        if (entry.episodes().size() != tasks.stream().mapToInt(Task::episodes).sum()) {
            return Optional.empty();
        }
        List<RunningEpisode> played = new ArrayList<>();
        for (List<Integer> batch : batches(tasks, policy)) {
            onProgress.run();
            List<EpisodeEntry.Stored> stored =
                    entry.episodes().subList(played.size(), entry.episodes().size());
            List<RunningEpisode> running = open(
                    tasks,
                    batch,
                    stored.stream()
                            .map(episode -> entry.openings().get(episode.opening()))
                            .iterator());
            if (!playRounds(running, policy, (episodes, actions) -> recordedReplies(episodes, stored))) {
                return Optional.empty();
            }
            played.addAll(running);
        }
        nullRewards.accept(answers(played));
        return Optional.of(results(tasks, played, entry));
    }

    private static Optional<List<List<Reply>>> recordedReplies(
            List<RunningEpisode> episodes, List<EpisodeEntry.Stored> stored) {
        List<List<Reply>> replies = new ArrayList<>();
        for (int i = 0; i < episodes.size(); i++) {
            RunningEpisode episode = episodes.get(i);
            List<EpisodeEntry.Turn> turns = stored.get(i).turns();
            int turn = episode.turns().size();
            if (episode.hasEnded()) {
                replies.add(List.of());
            } else if (turn < turns.size() && turns.get(turn).digest().equals(ScoreEntry.digest(episode.lastTurn()))) {
                replies.add(turns.get(turn).replies());
            } else {
                return Optional.empty();
            }
        }
        return Optional.of(replies);
    }

    /** Plays until all episodes have ended. Returns false as soon as the replier has no replies. */
    private static boolean playRounds(List<RunningEpisode> episodes, Policy policy, Replier replier) {
        try (Policy.Attempt attempt = policy.begin()) {
            while (!episodes.stream().allMatch(RunningEpisode::hasEnded)) {
                Iterator<Answer> turns = attempt.generate(episodes.stream()
                                .filter(episode -> !episode.hasEnded())
                                .map(RunningEpisode::nextRequest)
                                .toList())
                        .iterator();
                List<List<Action>> actions = new ArrayList<>();
                for (RunningEpisode episode : episodes) {
                    actions.add(episode.hasEnded() ? List.of() : episode.addTurn(turns.next()));
                }
                Optional<List<List<Reply>>> replies = replier.reply(episodes, actions);
                if (replies.isEmpty()) {
                    return false;
                }
                for (int i = 0; i < episodes.size(); i++) {
                    if (!episodes.get(i).hasEnded()) {
                        episodes.get(i).addReplies(replies.get().get(i));
                    }
                }
            }
        }
        return true;
    }

    /** Returns the task indices of each attempt. */
    private static List<List<Integer>> batches(List<Task> tasks, Policy policy) {
        int size = Math.max(1, Math.min(tasks.size(), policy.maxTasks()));
        return IntStream.iterate(0, first -> first < tasks.size(), first -> first + size)
                .mapToObj(first -> IntStream.range(first, Math.min(tasks.size(), first + size))
                        .boxed()
                        .toList())
                .toList();
    }

    private static List<Environment.Start> starts(List<Task> tasks, List<Integer> batch) {
        List<Environment.Start> starts = new ArrayList<>();
        for (int index : batch) {
            Task task = tasks.get(index);
            ObjectNode reset = ScoreEntry.read(task.row(), ObjectNode.class).get("reset") instanceof ObjectNode given
                    ? given
                    : JSON.createObjectNode();
            starts.addAll(Collections.nCopies(task.episodes(), new Environment.Start(task.seed(), reset)));
        }
        return starts;
    }

    private List<RunningEpisode> open(List<Task> tasks, List<Integer> batch, Iterator<EpisodeEntry.Opening> openings) {
        List<RunningEpisode> episodes = new ArrayList<>();
        for (int task : batch) {
            for (int index = 0; index < tasks.get(task).episodes(); index++) {
                episodes.add(new RunningEpisode(settings, format, tasks.get(task), task, index, openings.next()));
            }
        }
        return episodes;
    }

    /** Asks the reward program, and returns all that came from outside. */
    private EpisodeEntry entry(List<RunningEpisode> played, Runnable onProgress) {
        List<ScoreEntry.Score> scores = judge == null
                ? List.of()
                : judge
                        .score(
                                played.stream()
                                        .map(episode -> episode.finished(text(episode)))
                                        .toList(),
                                onProgress)
                        .stream()
                        .map(ScoreEntry.Score::of)
                        .toList();
        Map<EpisodeEntry.Opening, Integer> openings = new LinkedHashMap<>();
        List<EpisodeEntry.Stored> stored = new ArrayList<>();
        for (int i = 0; i < played.size(); i++) {
            openings.putIfAbsent(played.get(i).opening(), openings.size());
            stored.add(new EpisodeEntry.Stored(
                    Objects.requireNonNull(openings.get(played.get(i).opening())),
                    played.get(i).turns(),
                    scores.isEmpty() ? null : scores.get(i)));
        }
        return new EpisodeEntry(List.copyOf(openings.keySet()), stored);
    }

    private List<List<Episode>> results(List<Task> tasks, List<RunningEpisode> played, EpisodeEntry entry) {
        List<List<Episode>> groups = new ArrayList<>();
        int first = 0;
        for (Task task : tasks) {
            BiFunction<Integer, Double, Episode> result = (i, maxReward) -> played.get(i)
                    .result(text(played.get(i)), entry.episodes().get(i).program(), maxReward);
            List<Integer> group =
                    IntStream.range(first, first + task.episodes()).boxed().toList();
            List<Episode> plain = group.stream()
                    .map(i -> result.apply(i, Double.POSITIVE_INFINITY))
                    .toList();
            // Where rewards are costs, ending an episode with a bad move would otherwise pay.
            double lowest = plain.stream()
                    .mapToDouble(episode -> episode.score().reward())
                    .min()
                    .orElse(0);
            groups.add(group.stream()
                    .map(i -> played.get(i).isLost() ? result.apply(i, lowest) : plain.get(i - group.getFirst()))
                    .toList());
            first += task.episodes();
        }
        return groups;
    }

    private String text(RunningEpisode episode) {
        return texts.apply(episode.row(), episode.lastTurn());
    }
}
