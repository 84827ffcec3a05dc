package org.steelworks.eval.episode;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;

/**
 * Generates the turns of episodes on a {@link GenerationQueue}. A turn's prompt is the episode's IDs so far, which the
 * model's prefix cache does not compute again.
 *
 * @param stopIds the tokens that end a turn
 * @param sampling gives the settings and the seed of an episode, for each of its requests
 */
public record QueuePolicy(GenerationQueue queue, Set<Integer> stopIds, Function<Request, Sampling> sampling)
        implements Policy {
    private record Key(int task, int episode) {}

    private static final class History {
        private int[] ids = new int[0];
        private int draws;

        void append(int[] more) {
            ids = IntStream.concat(IntStream.of(ids), IntStream.of(more)).toArray();
        }
    }

    @Override
    public Attempt begin() {
        Map<Key, History> histories = new HashMap<>();
        return new Attempt() {
            @Override
            public List<Answer> generate(List<Request> requests) {
                Answer[] turns = new Answer[requests.size()];
                for (int i = 0; i < turns.length; i++) {
                    int index = i;
                    Request request = requests.get(i);
                    History history =
                            histories.computeIfAbsent(new Key(request.task(), request.episode()), key -> new History());
                    enqueue(request, history, turn -> turns[index] = turn);
                }
                try {
                    queue.finish();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                return List.of(turns);
            }

            @Override
            public void close() {}
        };
    }

    private void enqueue(Request request, History history, Consumer<Answer> onTurn) {
        history.append(request.appended());
        queue.add(
                history.ids,
                new TextGenerator.Settings(
                        request.maxNewTokens(), sampling.apply(request), stopIds, Optional.empty(), history.draws),
                () -> Generator.TokenListener.NEVER_STOP,
                completion -> {
                    int[] ids = completion.ids();
                    history.append(ids);
                    history.draws += ids.length;
                    onTurn.accept(new Answer(ids, completion.finishReason() == Completion.FinishReason.STOP_TOKEN));
                });
    }
}
