package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.GenerationListener;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;

@Timeout(60)
class SharedGeneratorTest {
    private static final ModelSpec SPEC = ModelSpec.builder()
            .vocabSize(64)
            .hiddenSize(16)
            .layers(1)
            .maxPositions(32)
            .heads(2, 2)
            .feedForward(FeedForwardSpec.swiGlu(16))
            .build();

    private static final Generator.Request REQUEST = new Generator.Request(4, Sampling.GREEDY, Set.of());

    /** A listener that throws from {@code onFailure}, like one whose client has disconnected. */
    private record ThrowingListener(CompletableFuture<String> outcome) implements GenerationListener {
        @Override
        public boolean onToken(Completion.Token token) {
            return true;
        }

        @Override
        public void onEnd(Completion.FinishReason end) {
            outcome.complete("end");
        }

        @Override
        public void onFailure(RuntimeException cause) {
            outcome.complete("failure");
            throw new IllegalStateException("nobody reads this");
        }
    }

    @Test
    void shouldKeepGeneratingAfterAListenerThrows() throws Exception {
        try (LanguageModel model = LanguageModel.untrained(SPEC, 1, null, ModelDevice.cpu(1));
                SharedGenerator shared =
                        model.newSharedGenerator(new SharedGenerator.Limits(2, 8, Long.MAX_VALUE, 0))) {
            CompletableFuture<String> cancelled = new CompletableFuture<>();
            shared.begin(new int[] {1, 2}, REQUEST, new ThrowingListener(cancelled), () -> true);
            assertThat(cancelled.get(20, TimeUnit.SECONDS)).isEqualTo("failure");

            CompletableFuture<String> next = new CompletableFuture<>();
            shared.begin(new int[] {1, 2}, REQUEST, new ThrowingListener(next), () -> false);
            assertThat(next.get(20, TimeUnit.SECONDS)).isEqualTo("end");
        }
    }
}
