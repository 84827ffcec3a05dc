package org.steelworks.eval.episode;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.eval.inference.GenerationQueue;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;

class QueuePolicyTest {
    private static final Sampling SAMPLING = new Sampling(1, 0, 1, 1, 7);

    @TempDir
    private Path folder;

    private static int[] generate(LanguageModel model, Sampling sampling, int tokens, int... prompt) {
        return model.generate(
                        prompt,
                        new Generator.Request(tokens, sampling, Set.of()),
                        Generator.TokenListener.NEVER_STOP,
                        () -> false)
                .ids();
    }

    private static int[] joined(int[]... parts) {
        return Stream.of(parts).flatMapToInt(IntStream::of).toArray();
    }

    @Test
    void threeTurnsWithoutRepliesEqualOneAnswerInEveryAttempt() throws IOException {
        try (LanguageModel model = LanguageModel.load(TinyModel.write(folder), null, ModelDevice.cpu(1));
                GenerationQueue queue = model.newQueue(2, () -> false)) {
            int[] expected = generate(model, SAMPLING, 15, 1, 2, 3);
            Policy policy = new QueuePolicy(queue, Set.of(), request -> SAMPLING);
            for (int i = 0; i < 2; i++) {
                try (Policy.Attempt attempt = policy.begin()) {
                    int[][] turns = Stream.of(new int[] {1, 2, 3}, new int[0], new int[0])
                            .map(ids -> attempt.generate(List.of(new Policy.Request(0, 0, ids, 5)))
                                    .get(0)
                                    .ids())
                            .toArray(int[][]::new);
                    assertThat(joined(turns)).isEqualTo(expected);
                }
            }
        }
    }

    @Test
    void eachEpisodeContinuesItsOwnIdsAfterAReply() throws IOException {
        try (LanguageModel model = LanguageModel.load(TinyModel.write(folder), null, ModelDevice.cpu(1));
                GenerationQueue queue = model.newQueue(2, () -> false);
                Policy.Attempt attempt = new QueuePolicy(queue, Set.of(), request -> Sampling.GREEDY).begin()) {
            int[] prompt = {4, 5};
            int[] reply = {9, 8, 7};
            List<Answer> first = attempt.generate(
                    List.of(new Policy.Request(0, 0, new int[] {1}, 9), new Policy.Request(1, 0, prompt, 3)));
            Answer second = attempt.generate(List.of(new Policy.Request(1, 0, reply, 6)))
                    .get(0);

            assertThat(first.get(1).ids()).isEqualTo(generate(model, Sampling.GREEDY, 3, prompt));
            assertThat(second.ids())
                    .isEqualTo(generate(
                            model,
                            Sampling.GREEDY,
                            6,
                            joined(prompt, first.get(1).ids(), reply)));
            assertThat(second.hasStopToken()).isFalse();
        }
    }
}
