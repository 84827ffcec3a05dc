package org.steelworks.ops.run.play;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.EpisodePlayer;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.eval.episode.EpisodeRunner;
import org.steelworks.eval.episode.EpisodeStart;
import org.steelworks.eval.episode.QueuePolicy;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.ops.run.episode.ChatEpisodeFormat;
import org.steelworks.ops.run.episode.Environment;
import org.steelworks.ops.run.episode.OpenEnv;
import org.steelworks.ops.run.finetune.CompletionScorer;
import org.steelworks.text.tokens.Tokenizer;

/** Plays episodes against an OpenEnv server, in batches that fit its capacity. It records nothing. Not thread-safe. */
public final class LiveEpisodes implements EpisodeRunner {
    /** Even if the model generates one sequence at a time, the environment can answer several at once. */
    private static final int MIN_BATCH = 8;

    private final Set<Integer> stopIds;
    private final Consumer<String> messages;
    private final Environment environment;
    private final CompletionScorer scorer;
    private final EpisodePlayer player;
    private final Set<String> warned = new HashSet<>();

    /** 0 until the environment was asked. */
    private int capacity;

    private boolean hasPlayed;
    private boolean hasReward;

    /**
     * Contacts nothing. The caller closes the tokenizer afterwards.
     *
     * @param messages receives warnings, and the reasons for waiting
     */
    public LiveEpisodes(
            EpisodeSettings settings, ModelConventions model, Tokenizer tokenizer, Consumer<String> messages)
            throws IOException {
        this.stopIds = model.chatStops(tokenizer);
        this.messages = messages;
        this.environment = connect(settings.environment(), messages);
        this.scorer = new CompletionScorer(settings.grpo(), model.tokenizer().orElseThrow());
        this.player = scorer.episodes(environment, ChatEpisodeFormat.of(model, tokenizer));
    }

    /** Returns the runner of a loaded model, and lowers the limits to its context. */
    public static LiveEpisodes of(EpisodeSettings settings, LanguageModel model, Consumer<String> messages)
            throws IOException {
        // This refuses a model that cannot chat.
        model.chat();
        EpisodeSettings fitted = settings.within(model.spec().maxPositions());
        if (fitted.newTokens() < settings.newTokens()) {
            messages.accept("An episode gets up to " + fitted.newTokens()
                    + " tokens after its prompt, because the model's context is "
                    + model.spec().maxPositions());
        }
        return new LiveEpisodes(fitted, model.conventions(), model.tokenizer(), messages);
    }

    private static Environment connect(EnvironmentSpec spec, Consumer<String> messages) {
        AtomicReference<Reason> last = new AtomicReference<>(Reason.NONE);
        return OpenEnv.connect(spec, reason -> {
            if (!last.getAndSet(reason).equals(reason) && !reason.isEmpty()) {
                messages.accept(InputReport.escapeControlCharacters(reason.english()));
            }
        });
    }

    /**
     * Returns how many episodes an environment can hold at once, from 1 to {@code wanted}.
     *
     * @throws RewardFailed if it does not answer
     */
    public static int capacity(EnvironmentSpec spec, int wanted, Consumer<String> messages) {
        try (Environment asked = connect(spec, messages)) {
            return asked.capacity(wanted, LiveEpisodes::cancelIfInterrupted);
        }
    }

    @Override
    public int batchSize(GenerationQueue queue) {
        // With fewer, some bad moves could look like a broken environment.
        return Math.max(MIN_BATCH, capacity(queue));
    }

    private int capacity(GenerationQueue queue) {
        int wanted = Math.max(MIN_BATCH, queue.batchSize());
        if (capacity == 0) {
            capacity = environment.capacity(wanted, LiveEpisodes::cancelIfInterrupted);
            if (capacity < wanted) {
                messages.accept("The environment holds " + capacity + (capacity == 1 ? " episode" : " episodes")
                        + " at a time. With a max_concurrent_envs of " + wanted + ", the model would generate faster");
            }
        }
        return capacity;
    }

    @Override
    public List<Episode> play(List<EpisodeStart> starts, GenerationQueue queue) {
        List<Episode> episodes = starts.isEmpty()
                ? List.of()
                : play(
                        starts,
                        capacity(queue),
                        batch -> new QueuePolicy(
                                queue,
                                stopIds,
                                request -> batch.get(request.task()).sampling()));
        environment.requireWorking();
        hasPlayed |= !episodes.isEmpty();
        hasReward |= episodes.stream().anyMatch(episode -> episode.dialogue().isRewarded());
        return episodes;
    }

    /** Begins each episode, and ends it before its first action. The results have their prompts and tools. */
    public List<Episode> open(List<EpisodeStart> starts) {
        Policy silent = () -> new Policy.Attempt() {
            @Override
            public List<RewardFunction.Answer> generate(List<Policy.Request> requests) {
                return Collections.nCopies(requests.size(), new RewardFunction.Answer(new int[] {0}, false));
            }

            @Override
            public void close() {}
        };
        return play(starts, environment.capacity(MIN_BATCH, LiveEpisodes::cancelIfInterrupted), batch -> silent);
    }

    private List<Episode> play(List<EpisodeStart> starts, int size, Function<List<EpisodeStart>, Policy> policy) {
        List<Episode> episodes = new ArrayList<>();
        for (int first = 0; first < starts.size(); first += size) {
            List<EpisodeStart> batch = starts.subList(first, Math.min(starts.size(), first + size));
            List<EpisodePlayer.Task> tasks = batch.stream()
                    .map(start -> new EpisodePlayer.Task(start.seed(), start.row(), 1))
                    .toList();
            player.playLive(tasks, policy.apply(batch), LiveEpisodes::cancelIfInterrupted)
                    .result()
                    .forEach(episodes::addAll);
            printWarnings();
        }
        return episodes;
    }

    private void printWarnings() {
        Reason warning = scorer.warning();
        if (!warning.isEmpty() && warned.add(warning.english())) {
            messages.accept("warning: " + InputReport.escapeControlCharacters(warning.english()));
        }
    }

    @Override
    public void finish() {
        scorer.finish(LiveEpisodes::cancelIfInterrupted);
        printWarnings();
        if (hasPlayed && !hasReward) {
            messages.accept(
                    "warning: the environment gave no reward in any episode, so each counts as 0. If it leaves the scoring to a program, name that with --reward");
        }
    }

    @Override
    public void close() {
        scorer.close();
    }

    private static void cancelIfInterrupted() {
        if (Thread.currentThread().isInterrupted()) {
            throw new ComputeCancelled("the environment's reply");
        }
    }
}
